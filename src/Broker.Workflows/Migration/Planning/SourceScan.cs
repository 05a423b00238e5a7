using System.Collections.Concurrent;
using Broker.Client;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Workflows.Migration.Records;
using Broker.Workflows.Setup;

namespace Broker.Workflows.Migration.Planning;

/// <summary>What a topic's configs do not show, because they may have changed since a record was written.</summary>
/// <param name="MaxRecordBytes">The size of the largest record before compression.</param>
internal readonly record struct TopicContents(bool HasKeylessRecords, long MaxRecordBytes);

/// <summary>Reads topics of the source for records that would stop MirrorMaker.</summary>
internal static class SourceScan
{
    private const int Concurrency = 4;
    private const int Attempts = 3;

    public static async Task<IReadOnlyDictionary<string, TopicContents>> RunAsync(
        ClusterPair clusters, IEnumerable<TopicState> topics, Findings findings)
    {
        await using ClusterLogs logs = new(clusters.Source);
        ConcurrentDictionary<string, TopicContents> found = [];
        ConcurrentBag<string> failures = [];
        await Concurrently.ForEachAsync(topics, Concurrency, ScanAsync, clusters.Token);
        findings.Problems.AddRange(failures.Order(StringComparer.Ordinal));
        return found;

        async Task ScanAsync(TopicState topic)
        {
            clusters.Progress($"scanning the records of '{topic.Name}'");
            try
            {
                found[topic.Name] = default;
                for (int index = 0; index < topic.Partitions; index++)
                    found[topic.Name] = await ReadAsync(logs, new(topic.Name, index), found[topic.Name]);
            }
            catch (Exception e)
                when (e is RequestException or ProtocolException or IOException)
            {
                failures.Add($"topic '{topic.Name}' was not scanned; plan again, or pass --scan none: {e.Message}");
            }
        }
    }

    private static async Task<TopicContents> ReadAsync(ClusterLogs logs, TopicPartition partition, TopicContents known)
    {
        long next = 0, end = await logs.ResolveAsync(partition, StartPosition.Latest, Isolation.ReadCommitted);
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                next = Math.Max(next, await logs.ResolveAsync(partition, StartPosition.Earliest));
                if (next >= end)
                    return known;
                await foreach (ConsumedRecord record in logs.Read(partition, next, end))
                {
                    int bytes = RecordBatchBuilder.MaxSizeOf(
                        record.Key?.Length ?? 0, record.Value?.Length ?? 0, record.Headers);
                    known = new(known.HasKeylessRecords || record.Key is null, Math.Max(known.MaxRecordBytes, bytes));
                    next = record.Offset.Value + 1;
                }

                return known;
            }
            catch (LogChangedException) when (attempt < Attempts)
            {
                // Retention has passed the scan, which continues at the new start.
            }
        }
    }
}
