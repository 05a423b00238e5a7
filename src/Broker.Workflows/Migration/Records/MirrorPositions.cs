using System.Text.Json;
using Broker.Client;
using Broker.Model;
using Broker.Workflows.Migration.Planning;
using Broker.Workflows.Setup;

namespace Broker.Workflows.Migration.Records;

/// <summary>The source offsets that MirrorMaker has committed to Connect's offsets topic in the target.</summary>
internal static class MirrorPositions
{
    public const string Topic = $"mm2-offsets.{MirrorConfig.Source}.internal";

    /// <summary>
    /// Fixes the topic's end now, so that the positions are no newer than logs that are opened later.
    /// </summary>
    public static async Task<Lazy<Task<Dictionary<TopicPartition, MirrorPosition>>>> OpenAsync(
        ClusterState target, ClusterLogs logs)
    {
        int count = (await target.TopicsAsync()).GetValueOrDefault(Topic)?.Partitions ?? 0;
        var ends = await target.Client.Partitions.ListOffsetsAsync(
            Enumerable.Range(0, count).Select(index => new TopicPartition(Topic, index)),
            StartPosition.Latest,
            Isolation.ReadCommitted,
            target.Token);
        return new(async () =>
        {
            Dictionary<TopicPartition, MirrorPosition> positions = [];
            foreach ((TopicPartition partition, Offset end) in ends.Where(each => each.Value.Value > 0))
            {
                long start = await logs.ResolveAsync(partition, StartPosition.Earliest);
                await foreach (ConsumedRecord record in logs.Read(partition, start, end.Value))
                    Apply(record, positions);
            }

            return positions;
        });
    }

    private static void Apply(ConsumedRecord record, Dictionary<TopicPartition, MirrorPosition> positions)
    {
        try
        {
            JsonElement key = JsonElement.Parse(record.Key);
            if (!key[0].ValueEquals("MirrorSourceConnector"))
                return;
            TopicPartition partition =
                new($"{key[1].GetProperty("topic")}", key[1].GetProperty("partition").GetInt32());
            long offset = record.Value is null ? -1 : JsonElement.Parse(record.Value).GetProperty("offset").GetInt64();
            positions[partition] = new(offset, record.Timestamp.ToUnixTimeMilliseconds());
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException
            or IndexOutOfRangeException or FormatException)
        {
            // MirrorMaker ignores such a record too.
        }
    }
}

/// <param name="Offset">The last source offset that was copied.</param>
/// <param name="Time">When it was copied, in Unix milliseconds.</param>
internal sealed record MirrorPosition(long Offset, long Time);
