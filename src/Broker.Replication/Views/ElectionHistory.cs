using System.Collections.Immutable;
using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>
/// The recent elections of an owner loop's groups, in memory only. The groups share one ring, so a group without
/// elections costs nothing. The oldest record is overwritten first. OWNER only.
/// </summary>
internal sealed class ElectionHistory(TimeProvider time)
{
    public const int Capacity = 2048;

    private readonly List<ElectionRecord> _ring = [];
    private int _oldest;

    /// <summary>The records of each partition in the ring. A health check looks up every partition.</summary>
    private readonly SortedDictionary<PartitionId, int> _counts = [];

    public DateTimeOffset Now => time.GetUtcNow();

    public void Add(PartitionId partition, Term term, BrokerId leader, CampaignReason reason)
    {
        var record = new ElectionRecord(partition, term, leader, Now, reason);
        _counts[partition] = _counts.GetValueOrDefault(partition) + 1;
        if (_ring.Count < Capacity)
        {
            _ring.Add(record);
            return;
        }

        if (--_counts[_ring[_oldest].Partition] == 0)
            _counts.Remove(_ring[_oldest].Partition);

        _ring[_oldest] = record;
        _oldest = (_oldest + 1) % Capacity;
    }

    /// <summary>The elections of one partition, newest first.</summary>
    public ImmutableArray<ElectionRecord> Of(PartitionId partition, int atMost)
    {
        ImmutableArray<ElectionRecord>.Builder found = ImmutableArray.CreateBuilder<ElectionRecord>();
        int wanted = Math.Min(atMost, _counts.GetValueOrDefault(partition));
        for (int i = _ring.Count - 1; found.Count < wanted; i--)
        {
            ElectionRecord record = _ring[(_oldest + i) % _ring.Count];
            if (record.Partition == partition)
                found.Add(record);
        }

        return found.DrainToImmutable();
    }
}
