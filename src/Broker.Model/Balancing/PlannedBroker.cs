namespace Broker.Model.Balancing;

/// <summary>A broker's load after the moves planned so far. Only <see cref="ReplicaLayout"/> changes it.</summary>
internal sealed class PlannedBroker
{
    private readonly BrokerSpec _spec;
    private readonly List<PlannedPartition> _partitions = [];
    private readonly Dictionary<int, int> _replicasByTopic = [];

    internal PlannedBroker(BrokerSpec spec, int index, int rack)
    {
        (_spec, Index, Rack) = (spec, index, rack);
        Free = spec.FreeBytes < 0 ? long.MaxValue / 2 : spec.FreeBytes;
        Used = spec.TotalBytes - spec.FreeBytes;
        Capacity = spec is { TotalBytes: > 0, FreeBytes: >= 0 } ? spec.TotalBytes : 0;
    }

    public BrokerId Id => _spec.Id;

    /// <summary>Its position in <see cref="ReplicaLayout.Brokers"/>.</summary>
    internal int Index { get; }

    /// <summary>Equal for the brokers of one rack.</summary>
    internal int Rack { get; }

    internal string? RackName => _spec.Rack;

    public bool IsActive => _spec.Use == BrokerUse.Active;

    public bool IsLeaving => _spec.Use == BrokerUse.Leaving;

    /// <summary>A broker with a full disk refuses leadership.</summary>
    internal bool CanLead => IsActive && _spec.FreeBytes != 0;

    /// <summary>The partitions with a replica here, the smallest first.</summary>
    public IReadOnlyList<PlannedPartition> Partitions => _partitions;

    public int Replicas => _partitions.Count;

    public long Bytes { get; private set; }

    /// <summary>The partitions that it is the preferred leader of.</summary>
    public int Leads { get; internal set; }

    /// <summary>The traffic of those partitions.</summary>
    internal long Traffic { get; set; }

    /// <summary>The space that copies may take. Removals do not add to it, since they may happen last.</summary>
    internal long Free { get; set; }

    /// <summary>The disk space in use once all moves have finished.</summary>
    internal long Used { get; set; }

    /// <summary>Zero if unknown.</summary>
    internal long Capacity { get; }

    /// <summary>The fraction of the disk in use; 0 if unknown.</summary>
    public double Usage => UsageWith(0);

    internal double UsageWith(long bytes) => Capacity == 0 ? 0 : (double)(Used + bytes) / Capacity;

    internal int ReplicasOf(int topic) => _replicasByTopic.GetValueOrDefault(topic);

    internal void Add(PlannedPartition partition)
    {
        _partitions.Insert(~_partitions.BinarySearch(partition, PlannedPartition.BySize), partition);
        Count(partition, 1);
    }

    internal void Remove(PlannedPartition partition)
    {
        _partitions.RemoveAt(_partitions.BinarySearch(partition, PlannedPartition.BySize));
        Count(partition, -1);
    }

    private void Count(PlannedPartition partition, int sign)
    {
        Bytes += sign * partition.Bytes;
        _replicasByTopic[partition.Topic] = ReplicasOf(partition.Topic) + sign;
    }
}
