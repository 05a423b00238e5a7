using Broker.Client;

namespace Broker.Workflows.Migration.Copying;

/// <param name="Copying">The topics that wait for their cutover.</param>
internal sealed record CopyResult(long Bytes, int Copying, int CutOver, string[] Problems);

/// <summary>The workflow of <c>migrate copy</c>: the checks around a <see cref="CopyRun"/>, and its progress.</summary>
internal sealed class TopicCopy(ClusterPair clusters)
{
    private static readonly TimeSpan StatusInterval = TimeSpan.FromSeconds(5);

    /// <summary>In bytes per second; null for no limit.</summary>
    public long? Throttle { get; init; }

    /// <inheritdoc cref="CopyRun.SkipsDeleted"/>
    public bool SkipsDeleted { get; init; }

    /// <inheritdoc cref="CopyRun.EndsWhenCurrent"/>
    public bool EndsWhenCurrent { get; init; }

    /// <summary>Reports what the copy would miss or the cutover would refuse. Returns false if there is any.</summary>
    public async Task<bool> CheckAsync()
    {
        await clusters.CheckAsync();
        Report("note", await clusters.DescribeExcludedAsync());
        List<string> hidden = await SourceVisibility.CheckNamesAsync(clusters);
        Report("problem", hidden);
        List<string> later = await CutoverForecast.FindProblemsAsync(clusters);
        Report("warning: the cutover will refuse", later);
        return hidden is [] && later is [];
    }

    public async Task<CopyResult> RunAsync()
    {
        await CheckAsync();
        await using BrokerClient fetcher = BrokerClient.Create(clusters.Source.Client.Options);
        using TopicRoster roster = new(clusters);
        CopyRun run = new(clusters, fetcher, new(Throttle, clusters.Clock), roster)
        {
            SkipsDeleted = SkipsDeleted,
            EndsWhenCurrent = EndsWhenCurrent,
        };
        CopyStatus status = new(run, clusters.Progress);
        Task copy = run.RunAsync();
        while (await Task.WhenAny(copy, Task.Delay(StatusInterval, clusters.Clock)) != copy)
            status.Report();
        await copy;

        // A copy can run for days, during which a new ACL may hide a topic.
        string[] problems = [.. await SourceVisibility.CheckNamesAsync(clusters.Reread()), .. run.Problems];
        return new(run.Bytes, run.Partitions.Select(each => each.Topic).Distinct().Count(), roster.CutOver, problems);
    }

    private void Report(string label, IEnumerable<string> lines)
    {
        foreach (string line in lines)
            clusters.Progress($"{label}: {line}");
    }
}
