using Broker.Client;
using Broker.Model;
using Broker.Protocol.Admin.Copying;
using Broker.Workflows.Migration.Groups;
using Broker.Workflows.Migration.Records;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Configs;

namespace Broker.Workflows.Migration.Copying;

/// <summary>Finds the clients that use a topic in the source after its cutover. Each method returns problems.</summary>
internal static class ReturnedClients
{
    /// <param name="ends">The source's high watermarks.</param>
    public static async Task<List<string>> FindProducersAsync(
        ClusterPair clusters, IEnumerable<CopyState> opened, Dictionary<TopicPartition, long> ends)
    {
        await using ClusterLogs sources = new(clusters.Source);
        await using ClusterLogs targets = new(clusters.Target);
        var byTopic = ends.ToLookup(each => each.Key.Topic);
        List<string> problems = [];
        foreach (CopyState copy in opened)
        {
            // The cutover has stored only the sum of the ends, and a running copy may have taken a late record along.
            long late = byTopic[copy.Topic].Sum(each => each.Value) - copy.CutoverEnd!.Value;
            if (late <= 0)
                continue;
            TopicState? target = (await clusters.Target.TopicsAsync()).GetValueOrDefault(copy.Topic);
            ConfigSet configs = (await clusters.Source.TopicsAsync())[copy.Topic].Configs;
            foreach ((TopicPartition partition, _) in byTopic[copy.Topic].Where(each => each.Value > 0))
            {
                RecordLog source = await sources.OpenAsync(partition, configs, hashesKeys: false);
                UncopiedTail? tail = partition.Partition < target?.Partitions
                    ? await UncopiedTail.FindAsync(
                        new(source, await targets.OpenAsync(partition, target.Configs, hashesKeys: false)), late)
                    : new(0, IsCertain: true);
                if (tail is not null)
                {
                    problems.Add($"topic '{copy.Topic}' got {CountText.Of(late, "offset")} in the source after its "
                        + $"cutover, and the target {(tail.IsCertain ? "lacks" : "may lack")} the records of "
                        + $"{partition} from offset {tail.Offset}; move that producer, and send those records again");
                }
            }
        }

        return problems;
    }

    /// <param name="skipped">The groups that are not checked.</param>
    public static async Task<List<string>> FindConsumersAsync(
        ClusterPair clusters, IEnumerable<CopyState> opened, string[] skipped)
    {
        HashSet<string> topics = [.. opened.Select(each => each.Topic)];
        Task<GroupMove[]> reading = GroupPositions.SurveyAsync(clusters.Source, topics.Contains, skipped);
        Task<GroupMove[]> moved = GroupPositions.SurveyAsync(clusters.Target, topics.Contains, skipped, "target");
        await Task.WhenAll(reading, moved);
        var (sources, targets) = (await reading, (await moved).ToDictionary(each => each.Listing.Id));
        var starts = await clusters.Source.Client.Partitions.ListOffsetsAsync(
            sources.SelectMany(each => each.Positions, (_, at) => at.Partition), StartPosition.Earliest,
            token: clusters.Token);
        return
        [
            .. from source in sources
               let problem = ProblemOf(source, targets.GetValueOrDefault(source.Listing.Id), starts)
               where problem is not null
               select $"group '{source.Listing.Id}' {problem}, or add --skip-group",
        ];
    }

    private static string? ProblemOf(
        GroupMove source, GroupMove? target, IReadOnlyDictionary<TopicPartition, Offset> starts)
    {
        if (source.Errors.Concat(target?.Errors ?? []).FirstOrDefault() is { } error)
            return $"is not checked: {error}; fix that";
        if (GroupPositions.IsRunning(source.Listing))
            return $"has members in the source, but '{source.Positions[0].Partition.Topic}' is cut over; move them";

        // Retention moves a share group's start offset without a consumer.
        var moved = (target?.Positions ?? []).ToDictionary(each => each.Partition, each => (long?)each.Offset);
        return (
            from at in source.Positions
            let offset = moved.GetValueOrDefault(at.Partition)
            where offset is null || at.Offset > Math.Max(offset.Value, starts[at.Partition].Value)
            select $"is at offset {at.Offset} of {at.Partition} in the source, but "
                + (offset is null ? "has none" : $"at {offset}")
                + " in the target; move its consumers, and set its offsets with 'broker group reset'").FirstOrDefault();
    }
}
