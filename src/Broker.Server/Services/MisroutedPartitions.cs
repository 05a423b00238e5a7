using Broker.Model;
using Broker.Server.Partitions;

namespace Broker.Server.Services;

/// <summary>
/// The partitions for which one librdkafka connection got NOT_LEADER_OR_FOLLOWER. If that library sees a leader change
/// to this broker and back within a moment, it takes this broker for a preferred replica, and stays until the leader's
/// id changes again. So a client that ignores the leader gets this broker's id once (docs/design/client-failover.md).
/// Thread-safe.
/// </summary>
internal sealed class MisroutedPartitions
{
    /// <summary>Further partitions are tracked when these have moved.</summary>
    public const int Capacity = 32;

    /// <summary>Requests that are already in flight arrive within this time.</summary>
    private static readonly TimeSpan MoveTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A client that has sent no request for this long had moved, even if its backoff is unusual.</summary>
    private static readonly TimeSpan Expiry = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private volatile Dictionary<PartitionId, Entry>? _entries;

    public void OnRefusal(PartitionId partition, TimeProvider time)
    {
        lock (_gate)
        {
            Dictionary<PartitionId, Entry> entries = _entries ??= [];
            if (entries.Remove(partition, out Entry entry) && time.GetElapsedTime(entry.RefusedAt) > Expiry)
                entry = default;
            if (entries.Count < Capacity || TryEvict(entries, time))
                entries[partition] = entry with { RefusedAt = time.GetTimestamp() };
        }
    }

    /// <summary>Returns the leader to send to the client. It never replaces the real one twice in a row.</summary>
    public LeaderView Announce(PartitionId partition, LeaderView leader, BrokerId self, TimeProvider time)
    {
        if (_entries is not { } entries)
            return leader;

        lock (_gate)
        {
            if (!entries.TryGetValue(partition, out Entry entry) || !entry.IsRecent(time))
                return leader;
            if (entry.Announced != leader || leader.Leader == BrokerId.None)
            {
                entries[partition] = entry with { Announced = leader, AnnouncedAt = time.GetTimestamp() };
                return leader;
            }

            if (time.GetElapsedTime(entry.AnnouncedAt, entry.RefusedAt) < MoveTimeout)
                return leader;
            entries.Remove(partition);
            return leader with { Leader = self };
        }
    }

    private static bool TryEvict(Dictionary<PartitionId, Entry> entries, TimeProvider time)
    {
        (PartitionId oldest, Entry entry) = entries.MinBy(each => each.Value.RefusedAt);
        return !entry.IsRecent(time) && entries.Remove(oldest);
    }

    private readonly record struct Entry(long RefusedAt, LeaderView? Announced, long AnnouncedAt)
    {
        public bool IsRecent(TimeProvider time) => time.GetElapsedTime(RefusedAt) <= LeaderSearch.LongestBackoff;
    }
}
