using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Workflows.Migration;
using Broker.Workflows.Migration.Groups;

namespace Broker.Cli.Commands.Migration;

/// <summary><c>broker migrate offsets --from SERVERS</c></summary>
internal sealed class MigrateOffsetsCommand : MigrateCommand
{
    private readonly Option<string[]> _groups = new("--group", "-g")
    {
        Description = "Only this group; may be repeated",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<bool> _plan = new("--plan", "--dry-run") { Description = "Only print the new offsets" };
    private readonly Option<bool> _inexact = new("--allow-inexact")
    {
        Description = "Also set groups that may then get records again, such as running ones",
    };

    private readonly Option<bool> _rewind = new("--rewind")
    {
        Description = "Also set groups that have already read further in the target",
    };

    public MigrateOffsetsCommand()
        : base("offsets", "Set each stopped group in the target to the record at which it stopped in the source") =>
        Options.AddAll(_groups, _plan, _inexact, _rewind);

    protected override async Task<Result?> ExecuteAsync(ClusterPair clusters, ParseResult parsed)
    {
        OffsetMigration run = new(clusters)
        {
            Names = parsed.GetValue(_groups) ?? [],
            IsDryRun = parsed.GetValue(_plan),
            AllowsInexact = parsed.GetValue(_inexact),
            Rewinds = parsed.GetValue(_rewind),
        };
        await run.RunAsync();
        ExitCode = run.IsComplete ? 0 : FoundProblems;
        return new(
            new JsonObject { ["groups"] = run.Groups.Select(ToJson).ToJson(), ["problems"] = run.Problems.ToJson() },
            Block.Of("problem", run.Problems),
            new Block(() => PrintText(run)));
    }

    private static void PrintText(OffsetMigration run)
    {
        GroupMove[] accepted = [.. run.Groups.Where(run.Accepts)];
        if (accepted is not [])
        {
            TextTable.Print(
                ["GROUP", "PARTITION", "SOURCE", "TARGET"],
                from move in accepted
                from each in move.Offsets
                select new[] { move.Listing.Id, $"{each.Partition}", $"{each.Source}", $"{each.Target}" });
        }

        foreach (GroupMove group in run.Groups)
        {
            string name = $"group '{group.Listing.Id}'";
            Block.Of($"note: {name}", run.Accepts(group) ? group.Notes : []).Write();
            Block.Of($"{(run.Accepts(group) ? "inexact" : "not set")}: {name}", group.Errors.Concat(group.Inexact))
                .Write();
        }

        Console.WriteLine($"{(run.IsDryRun ? "Would set" : "Set")} {accepted.Length} of {run.Groups.Count} groups, "
            + $"{accepted.Count(group => group.IsExact)} of them exactly.");
        if (run.Groups.Exists(group => group.Errors is [] && !run.Accepts(group)))
            Console.WriteLine("If a group may get records again, add --allow-inexact.");
    }

    private static JsonObject ToJson(GroupMove group) => new()
    {
        ["group"] = group.Listing.Id,
        ["done"] = group.IsSet,
        ["exact"] = group.IsExact,
        ["problems"] = group.Errors.Concat(group.Inexact).ToJson(),
        ["notes"] = group.Notes.ToJson(),
        ["partitions"] = group.Offsets.Select(each => new JsonObject
        {
            ["topic"] = each.Partition.Topic,
            ["partition"] = each.Partition.Partition,
            ["sourceOffset"] = each.Source,
            ["targetOffset"] = each.Target,
        }).ToJson(),
    };
}
