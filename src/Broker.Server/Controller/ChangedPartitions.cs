using Broker.Model;

namespace Broker.Server.Controller;

/// <summary>Collects the partitions that a periodic task checks instead of scanning all. Thread-safe.</summary>
internal sealed class ChangedPartitions
{
    private readonly Lock _gate = new();
    private SortedSet<PartitionId> _partitions = [];

    public void Add(PartitionId partition)
    {
        lock (_gate)
            _partitions.Add(partition);
    }

    /// <summary>Those added since the last call. The caller owns the set.</summary>
    public SortedSet<PartitionId> Take()
    {
        lock (_gate)
        {
            (SortedSet<PartitionId> taken, _partitions) = (_partitions, []);
            return taken;
        }
    }
}
