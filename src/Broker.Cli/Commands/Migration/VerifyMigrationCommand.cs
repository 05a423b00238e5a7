using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Model;
using Broker.Workflows.Migration;

namespace Broker.Cli.Commands.Migration;

/// <summary><c>broker migrate verify --from SERVERS</c></summary>
internal sealed class VerifyMigrationCommand : MigrateCommand
{
    private static readonly string Parts = string.Join(", ", Verification.AllParts);

    private readonly Option<string?> _only =
        new("--only") { Description = $"Only these, separated by commas: {Parts}" };
    private readonly Option<string?> _maxLag = new("--max-lag")
    {
        Description = "For a source that is in use: accept uncopied records up to this age, such as 1m",
    };

    private readonly Option<string?> _since = new("--since")
    {
        Description = $"Skip earlier records, except in compacted topics: {PositionText.TimeForms}",
    };

    public VerifyMigrationCommand()
        : base("verify", $"Compare records, configs, ACLs and schemas; exits with {FoundProblems} on a difference") =>
        Options.AddAll(_only, _maxLag, _since);

    protected override async Task<Result?> ExecuteAsync(ClusterPair clusters, ParseResult parsed)
    {
        Verification run = new(clusters)
        {
            Parts = parsed.GetValue(_only)?.Split(',', StringSplitOptions.TrimEntries) ?? Verification.AllParts,
            MaxLag = parsed.GetDuration(_maxLag),
            Since = parsed.GetValue(_since) is { } time ? PositionText.ParseTime("--since", time) : null,
        };
        if (run.Parts.Except(Verification.AllParts).FirstOrDefault() is { } unknown)
            throw new UsageException($"--only {unknown}: use {Parts}");

        await clusters.CheckAsync();
        await run.RunAsync();
        ExitCode = run.Differences == 0 ? 0 : FoundProblems;
        return new(
            ToJson(run), Block.Of("note", run.Findings.Notes), Block.Of("difference", run.Findings.Problems),
            new Block(() => PrintRecords(run)));
    }

    private static void PrintRecords(Verification run)
    {
        foreach (var (partition, result) in run.Partitions)
        {
            if (result.Mismatch is { } first)
                Console.WriteLine($"{(first.IsLag ? "lagging" : "difference")}: {partition}: {first.Message}");
        }

        var all = run.Partitions.ConvertAll(each => each.Result);
        (long inSource, long inTarget) = (all.Sum(each => each.OnlyInSource), all.Sum(each => each.OnlyInTarget));
        Console.WriteLine(
            $"{CountText.Of(all.Sum(each => each.Matched), "record matches", "records match")} in "
            + $"{CountText.Of(all.Count, "partition")}.");
        if (inSource + inTarget > 0)
            Console.WriteLine($"Expired or compacted: {inSource} in the target, and {inTarget} in the source.");
        Console.WriteLine(run.Differences > 0 ? $"The copy is incomplete or differs; differences: {run.Differences}"
            : run.IsComplete ? "The copy is complete."
            : "No difference in the part that was compared.");
    }

    private static JsonObject ToJson(Verification run) => new()
    {
        ["complete"] = run.IsComplete,
        ["differences"] = run.Differences,
        ["problems"] = run.Findings.Problems.ToJson(),
        ["notes"] = run.Findings.Notes.ToJson(),
        ["partitions"] = run.Partitions.Select(each => new JsonObject
        {
            ["topic"] = each.Partition.Topic,
            ["partition"] = each.Partition.Partition,
            ["matched"] = each.Result.Matched,
            ["onlyInSource"] = each.Result.OnlyInSource,
            ["onlyInTarget"] = each.Result.OnlyInTarget,
            ["difference"] = each.Result.Mismatch is not { } first ? null : new JsonObject
            {
                ["message"] = first.Message,
                ["lagging"] = first.IsLag,
                ["sourceOffset"] = first.Source?.Offset,
                ["targetOffset"] = first.Target?.Offset,
            },
        }).ToJson(),
    };
}
