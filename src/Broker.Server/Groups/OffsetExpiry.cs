using Broker.Model;
using Broker.Server.Groups.Classic;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Consumer.Log;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.State;

namespace Broker.Server.Groups;

/// <summary>
/// Selects expired offsets. An empty group keeps an offset for the retention period, counted from the commit or from
/// when its last member left, whichever is later. The group is deleted with its last offset. A running group keeps the
/// offsets of a topic that it does not subscribe to for the retention period after the commit, and until its
/// members have not changed for an hour, or for a tenth of a short retention period.
/// </summary>
/// <param name="Before">The retention cutoff, in Unix milliseconds.</param>
/// <param name="ExpiresUnsubscribed">Otherwise a running group keeps all its offsets.</param>
internal readonly record struct OffsetExpiry(long Before, long Now, bool ExpiresUnsubscribed)
{
    /// <summary>Such a group holds a redrive's position. If it expired, the next run would repeat records.</summary>
    public const string RedriveSuffix = ".redrive";

    private const long MaxRestartMs = 3_600_000;

    /// <summary>Returns the tombstones.</summary>
    /// <param name="isLive">Whether a group has current or pending members.</param>
    /// <param name="subscriptionOf">Returns a test for a group's topics; null if it has no members yet.</param>
    public IReadOnlyList<GroupRecord> Select(
        GroupTable table, Func<string, bool> isLive, Func<string, Func<string, bool>?> subscriptionOf)
    {
        var gone = new List<GroupRecord>();
        foreach (string group in table.Ids)
        {
            Func<string, bool>? reads = ExpiresUnsubscribed ? subscriptionOf(group) : null;
            if (reads is null && isLive(group))
                continue;

            StoredGroup? stored = table.MetadataOf(group);
            ConsumerGroup? consumer = table.ConsumerOf(group);
            long since = stored?.Since ?? consumer?.Since ?? -1;

            // A member that has just left may be restarting, and its commits to a quiet topic are old.
            if (reads is not null && since > Now - Math.Min((Now - Before) / 10, MaxRestartMs))
                continue;
            since = reads is null ? since : -1;
            IReadOnlyDictionary<TopicPartition, CommittedOffset> offsets = table.OffsetsOf(group);
            bool isRedrive = group.EndsWith(RedriveSuffix, StringComparison.Ordinal);
            int left = offsets.Count;
            foreach ((TopicPartition partition, CommittedOffset offset) in offsets)
            {
                // A tombstone would also discard the pending transactional offset.
                if (table.Pending.Has(group, partition) || reads?.Invoke(partition.Topic) == true)
                    continue;

                bool isOver = offset.ExpireTimestamp >= 0
                    ? offset.ExpireTimestamp < Now
                    : !isRedrive && Math.Max(offset.CommitTimestamp, since) < Before;
                if (!isOver)
                    continue;
                gone.Add(new OffsetRecord(group, partition, null));
                left--;
            }

            if (left > 0 || reads is not null || since >= Before)
                continue;
            if (stored is not null)
                gone.Add(new GroupMetadataRecord(group, null));
            if (consumer is not null)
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
