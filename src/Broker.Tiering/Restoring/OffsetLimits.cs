using Broker.Metadata;
using Broker.Model;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.State;
using Broker.Storage;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>Lowers the group offsets that are beyond the end of a carried partition. Pure.</summary>
internal static class OffsetLimits
{
    private const int BatchBytes = 512 << 10;

    /// <summary>The record batches to append to a partition of <paramref name="topic"/>; mostly none.</summary>
    public static IEnumerable<byte[]> BatchesFor(RestorePlan plan, TopicImage topic, LogCheckpoint checkpoint)
    {
        BackupPoint point = plan.Point;
        if (topic.Name != InternalTopics.ConsumerOffsets || point.Carried.IsEmpty)
            return [];

        Dictionary<TopicPartition, Offset> ends = point.Carried.Keys.ToDictionary(
            id => CarriedCuts.NameOf(plan.Original, id),
            id => point.Partitions.GetValueOrDefault(id)?.EndOffset ?? Offset.Zero);
        List<GroupRecord> lowered = [];
        foreach (OffsetRecord record in StoredState.OffsetsIn(checkpoint))
        {
            if (ends.TryGetValue(record.Partition, out Offset end) && record.Offset!.Offset > end.Value)
                lowered.Add(record with { Offset = record.Offset with { Offset = end.Value, LeaderEpoch = -1 } });
        }

        return GroupBatch.Split(lowered, plan.Record.Time.ToUnixTimeMilliseconds(), BatchBytes);
    }
}
