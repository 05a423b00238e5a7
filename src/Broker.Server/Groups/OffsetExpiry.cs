using Broker.Model;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Consumer.Log;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.State;

namespace Broker.Server.Groups;

/// <summary>
/// Selects expired offsets. An empty group keeps an offset for the retention period, counted from the commit or from
/// when its last member left, whichever is later. The group is deleted with its last offset.
/// </summary>
internal static class OffsetExpiry
{
    /// <summary>Such a group holds a redrive's position. If it expired, the next run would repeat records.</summary>
    public const string RedriveSuffix = ".redrive";

    /// <summary>Returns the tombstones. Skips live groups, which have current or pending members.</summary>
    /// <param name="before">The retention cutoff, in Unix milliseconds.</param>
    public static IReadOnlyList<GroupRecord> Of(GroupTable table, Func<string, bool> isLive, long before, long now)
    {
        var gone = new List<GroupRecord>();
        foreach (string group in table.Ids.Where(group => !isLive(group)))
        {
            StoredGroup? stored = table.MetadataOf(group);
            ConsumerGroup? consumer = table.ConsumerOf(group);
            long since = stored?.Since ?? consumer?.Since ?? -1;
            IReadOnlyDictionary<TopicPartition, CommittedOffset> offsets = table.OffsetsOf(group);
            bool isRedrive = group.EndsWith(RedriveSuffix, StringComparison.Ordinal);
            int left = offsets.Count;
            foreach ((TopicPartition partition, CommittedOffset offset) in offsets)
            {
                // A tombstone would also discard the pending transactional offset.
                if (table.Pending.Has(group, partition))
                    continue;

                bool isOver = offset.ExpireTimestamp >= 0
                    ? offset.ExpireTimestamp < now
                    : !isRedrive && Math.Max(offset.CommitTimestamp, since) < before;
                if (!isOver)
                    continue;
                gone.Add(new OffsetRecord(group, partition, null));
                left--;
            }

            if (left == 0 && stored is not null && since < before)
                gone.Add(new GroupMetadataRecord(group, null));
            if (left == 0 && consumer is not null && since < before)
                gone.AddRange(Changes.End(consumer));
        }

        return gone;
    }

    /// <summary>
    /// Adds an empty group's record for each group that consists only of the deleted offsets. As in Kafka, the group
    /// then exists until the next expiry check.
    /// </summary>
    public static IReadOnlyList<GroupRecord> KeepingGroups(
        GroupTable table, Func<string, bool> isLive, IReadOnlyList<GroupRecord> tombstones) =>
    [
        .. from deleted in tombstones.Distinct().CountBy(record => record.Group)
           let id = deleted.Key
           where deleted.Value == table.OffsetsOf(id).Count && !isLive(id)
           where table.MetadataOf(id) is null && table.ConsumerOf(id) is null && table.ShareOf(id) is null
           select new GroupMetadataRecord(id, new StoredGroup(new GroupMetadata(id, 0, null, null, null, []), -1)),
        .. tombstones,
    ];

    /// <summary>Returns tombstones for the offsets of deleted topics.</summary>
    public static IReadOnlyList<GroupRecord> Of(GroupTable table, Func<string, bool> isGone) =>
    [
        .. from @group in table.Ids
           from partition in table.OffsetsOf(@group).Keys
           where isGone(partition.Topic)
           select new OffsetRecord(@group, partition, null),
    ];
}
