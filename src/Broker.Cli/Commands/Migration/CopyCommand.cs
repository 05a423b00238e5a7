using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Migration;
using Broker.Cli.Migration.Copying;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;

namespace Broker.Cli.Commands.Migration;

/// <summary><c>broker migrate copy --from SERVERS</c></summary>
internal sealed class CopyCommand : MigrateCommand
{
    private static readonly TimeSpan StatusInterval = TimeSpan.FromSeconds(5);

    private readonly Option<string?> _throttle =
        new("--throttle") { Description = "The most bytes per second, such as 50MiB" };

    private readonly Option<bool> _once = new("--until-caught-up")
    {
        Description = "Exit once the records that exist now are copied; the topics stay closed to writers",
    };

    private readonly Option<bool> _skipDeleted = new("--skip-deleted")
    {
        Description = "Continue after records that the source deleted before they were copied",
    };

    public CopyCommand()
        : base("copy", "Copy topics with their offsets, and follow the source until the cutover") =>
        Options.AddAll(_throttle, _once, _skipDeleted, DryRun.Option());

    protected override async Task RunAsync(ClusterPair clusters, ParseResult parsed)
    {
        CopyThrottle throttle = new(parsed.GetBytes(_throttle, minimum: 1024, maxGiB: 1024));
        await clusters.CheckAsync();
        Report("note", await clusters.DescribeExcludedAsync());
        List<string> hidden = await SourceVisibility.CheckNamesAsync(clusters);
        Report("problem", hidden);
        List<string> later = await CutoverForecast.FindProblemsAsync(clusters);
        Report("warning: the cutover will refuse", later);

        if (parsed.IsDryRun())
        {
            Findings findings = await TopicClaims.PreviewAsync(clusters);
            string names = string.Join(", ", (await clusters.TopicsAsync()).Select(each => each.Name));
            await StopsAtAsync($"copy these topics: {names}", check => Warn(check, findings));
            ExitCode = hidden is [] && later is [] && findings.Problems is [] ? 0 : FoundProblems;
            return;
        }

        await using BrokerClient fetcher = BrokerClient.Create(SourceConnection);
        using TopicRoster roster = new(clusters);
        CopyRun run = new(clusters, fetcher, throttle, roster)
        {
            SkipsDeleted = parsed.GetValue(_skipDeleted),
            EndsWhenCurrent = parsed.GetValue(_once),
        };
        CopyStatus status = new(run, clusters.Progress);
        Task copy = run.RunAsync();
        while (await Task.WhenAny(copy, Task.Delay(StatusInterval, CancellationToken.None)) != copy)
            status.Report();
        await copy;

        string[] problems = [.. hidden, .. run.Problems];
        int topics = run.Partitions.Select(each => each.Topic).Distinct().Count();
        ExitCode = problems is [] ? 0 : FoundProblems;
        if (IsJson(parsed))
        {
            Json.Print(new JsonObject
            {
                ["bytes"] = run.Bytes,
                ["copying"] = topics,
                ["cutOver"] = roster.CutOver,
                ["problems"] = problems.ToJson(),
            });
            return;
        }

        Print("problem", problems);
        Console.WriteLine($"Copied {ByteText.Of(run.Bytes)}. Topics that are cut over: {roster.CutOver}; waiting for "
            + $"'broker migrate cutover': {topics}; problems: {problems.Length}.");

        void Report(string label, IEnumerable<string> lines)
        {
            foreach (string line in lines)
                clusters.Progress($"{label}: {line}");
        }
    }
}
