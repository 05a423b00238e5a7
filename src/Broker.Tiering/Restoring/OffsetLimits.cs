using Broker.Metadata;
using Broker.Model;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.State;
using Broker.Storage;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>
/// The entries of release 1.4.0's restore, whose hosts may write other replicas of the same logs: the stored
/// <see cref="RestoreRecord.OffsetGap"/>, and the group offsets that follow a partition's end. Pure.
/// </summary>
internal static class OffsetLimits
{
    private const int BatchBytes = 512 << 10;

    /// <summary>The offsets that each partition of <paramref name="topic"/> skips after its restored entries.</summary>
    public static int GapOf(RestorePlan plan, TopicImage topic) =>
        // A queue would count the gap as backlog, and its consumers keep no offsets.
        plan.Original.GroupOf(topic.Name).Kind.ReadsNamesake || InternalTopics.IsInternal(topic.Name)
        || IsBeingFilled(plan, topic)
            ? 0
            : plan.Record.OffsetGap;

    /// <summary>The record batches to append to a partition of <paramref name="topic"/>; mostly none.</summary>
    public static IEnumerable<byte[]> BatchesFor(RestorePlan plan, TopicImage topic, LogCheckpoint checkpoint)
    {
        if (topic.Name != InternalTopics.ConsumerOffsets || (plan.Point.Carried.IsEmpty && !MovesPastGaps(plan)))
            return [];

        // The old leader epoch ended before the new offset, which a consumer would take for a truncation.
        List<GroupRecord> moved = [];
        foreach (OffsetRecord record in StoredState.OffsetsIn(checkpoint))
        {
            if (TargetOf(plan, record.Partition, record.Offset!.Offset) is { } target)
                moved.Add(record with { Offset = record.Offset with { Offset = target, LeaderEpoch = -1 } });
        }

        return GroupBatch.Split(moved, plan.Record.Time.ToUnixTimeMilliseconds(), BatchBytes);
    }

    // The log end is the only progress of a topic restore or a copy. An older point with one gets no gap.
    private static bool IsBeingFilled(RestorePlan plan, TopicImage topic) =>
        plan.Original.Level >= FeatureLevel.OffsetsPastGaps
        && (plan.Original.TopicRestores.ContainsKey(topic.Id) || plan.Original.RunningCopyOf(topic.Id) is not null);

    // A standby host of release 1.4.0 does not move the offsets of an older point, and all must write the same log.
    private static bool MovesPastGaps(RestorePlan plan) =>
        plan.Record.OffsetGap > 0 && plan.Original.Level >= FeatureLevel.OffsetsPastGaps;

    /// <summary>Null if the offset stays.</summary>
    private static long? TargetOf(RestorePlan plan, TopicPartition partition, long committed)
    {
        if (plan.Image.FindTopic(partition.Topic) is not { } topic)
            return null;
        var id = new PartitionId(topic.Id, partition.Partition);
        PartitionBackup? backup = plan.Point.Partitions.GetValueOrDefault(id);
        long end = backup?.EndOffset.Value ?? 0;
        if (committed < end)
            return null;

        // No record lies between the two ends, only abort markers and the gap, which every tool would count as lag.
        if (MovesPastGaps(plan) && GapOf(plan, topic) is > 0 and int gap)
            end += (backup?.OpenProducers.Length ?? 0) + (long)gap;

        // A carried partition is older than the offsets, so a group may have read records that it lacks.
        return committed < end || (committed > end && plan.Point.Carried.ContainsKey(id)) ? end : null;
    }
}
