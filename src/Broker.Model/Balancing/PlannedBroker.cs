namespace Broker.Model.Balancing;

/// <summary>A broker's load after the moves planned so far. Only <see cref="ReplicaLayout"/> changes it.</summary>
/// <param name="index">Its position in <see cref="ReplicaLayout.Brokers"/>.</param>
/// <param name="rack">Equal for the brokers of one rack.</param>
internal sealed class PlannedBroker(BrokerSpec spec, int index, int rack)
{
    private readonly List<PlannedPartition> _partitions = [];
    private readonly Dictionary<int, int> _replicasByTopic = [];

    public BrokerId Id => spec.Id;

    public int Index => index;

    public int Rack => rack;

    public bool IsActive => spec.Use == BrokerUse.Active;

    public bool IsLeaving => spec.Use == BrokerUse.Leaving;

    /// <summary>A broker with a full disk refuses leadership.</summary>
    public bool CanLead => IsActive && spec.FreeBytes != 0;

    /// <summary>The partitions with a replica here, the smallest first.</summary>
    public IReadOnlyList<PlannedPartition> Partitions => _partitions;

    public int Replicas => _partitions.Count;

    public long Bytes { get; private set; }

    /// <summary>The partitions that it is the preferred leader of.</summary>
    public int Leads { get; set; }

    /// <summary>The traffic of those partitions.</summary>
    public long Traffic { get; set; }

    /// <summary>The space that copies may take. Removals do not add to it, since they may happen last.</summary>
    public long Free { get; set; } = spec.FreeBytes < 0 ? long.MaxValue / 2 : spec.FreeBytes;

    /// <summary>The disk space in use once all moves have finished.</summary>
    public long Used { get; set; } = spec.TotalBytes - spec.FreeBytes;

    /// <summary>Zero if unknown.</summary>
    public long Capacity { get; } = spec is { TotalBytes: > 0, FreeBytes: >= 0 } ? spec.TotalBytes : 0;

    public double Usage => UsageWith(0);

    public double UsageWith(long bytes) => Capacity == 0 ? 0 : (double)(Used + bytes) / Capacity;

    public int ReplicasOf(int topic) => _replicasByTopic.GetValueOrDefault(topic);

    public void Add(PlannedPartition partition)
    {
        _partitions.Insert(~_partitions.BinarySearch(partition, PlannedPartition.BySize), partition);
        Count(partition, 1);
    }

    public void Remove(PlannedPartition partition)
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
