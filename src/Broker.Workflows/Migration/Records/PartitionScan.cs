using System.Collections.Concurrent;
using Broker.Client;
using Broker.Model;
using Broker.Protocol;
using Broker.Workflows.Setup;

namespace Broker.Workflows.Migration.Records;

/// <summary>Runs a comparison on many partitions, a few at a time, and reports its progress.</summary>
internal static class PartitionScan
{
    private const int Concurrency = 4;
    private const int Attempts = 3;
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(5);

    /// <param name="failed">Gives the result of a partition that could not be compared, from the cause.</param>
    /// <param name="overtaken">Replaces that if the logs kept changing during the comparison.</param>
    public static async Task<IReadOnlyDictionary<TopicPartition, T>> RunAsync<T>(
        ClusterPair clusters,
        TopicPartition[] partitions,
        Func<TopicPartition, LogPair, Task<T>> compare,
        Func<string, T> failed,
        Func<string, T>? overtaken = null)
    {
        await using ClusterLogs sources = new(clusters.Source);
        await using ClusterLogs targets = new(clusters.Target);
        var (originals, copies) = (await clusters.Source.TopicsAsync(), await clusters.Target.TopicsAsync());
        var mirrored = await MirrorPositions.OpenAsync(clusters.Target, targets);
        ConcurrentDictionary<TopicPartition, T> results = [];
        await using (clusters.Clock.CreateTimer(_ => Report(), null, ProgressInterval, ProgressInterval))
        {
            await Concurrently.ForEachAsync(
                partitions, Concurrency, async each => results[each] = await CompareAsync(each), clusters.Token);
        }

        Report();
        return results;

        void Report() => clusters.Progress($"compared {results.Count} of {partitions.Length} partitions; read "
            + $"{CountText.Of(sources.RecordsRead, "record")} from the source and {targets.RecordsRead} from the "
            + "target");

        async Task<T> CompareAsync(TopicPartition partition)
        {
            TopicState original = originals[partition.Topic];
            if (!copies.TryGetValue(partition.Topic, out TopicState? copy) || partition.Partition >= copy.Partitions)
                return failed("the target has no such partition; apply mirror.yaml, or check the Describe ACLs");
            if ((original.Configs.Denial ?? copy.Configs.Denial) is { } denial)
                return failed($"not compared: {denial}");
            bool hashesKeys = ClusterLogs.IsCompacted(original.Configs) || ClusterLogs.IsCompacted(copy.Configs);
            for (int attempt = 1; ; attempt++)
            {
                try
                {
                    RecordLog target = await targets.OpenAsync(partition, copy.Configs, hashesKeys);
                    RecordLog source = await sources.OpenAsync(partition, original.Configs, hashesKeys);
                    return await compare(partition, new(source, target)
                    {
                        Mirrored = async () => (await mirrored.Value).GetValueOrDefault(partition),
                        ReopenSource = () => sources.OpenAsync(partition, original.Configs, hashesKeys),
                    });
                }
                catch (Exception e)
                    when (e is RequestException or ProtocolException or IOException)
                {
                    if (e is not LogChangedException)
                        return failed($"not compared: {e.Message}");
                    if (attempt == Attempts)
                        return (overtaken ?? failed)($"not compared: {e.Message}");
                }
            }
        }
    }
}
