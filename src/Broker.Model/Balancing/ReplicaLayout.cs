namespace Broker.Model.Balancing;

/// <summary>
/// The working state of one plan: where each replica is after the moves so far, and each broker's load. Not
/// thread-safe.
/// </summary>
internal sealed class ReplicaLayout
{
    private readonly Dictionary<BrokerId, PlannedBroker> _byId = [];
    private readonly List<PlannedBroker> _brokers = [];
    private readonly List<PlannedPartition> _partitions = [];
    private readonly List<PlannedPartition> _changed = [];
    private readonly Dictionary<string, int> _rackNumbers = new(StringComparer.Ordinal);
    private readonly RackMap _racks;

    /// <param name="brokers">A broker that is only named by a replica is unavailable.</param>
    public ReplicaLayout(
        IReadOnlyCollection<BrokerSpec> brokers, IEnumerable<PartitionSpec> partitions, BalanceLimits limits)
    {
        Limits = limits;
        _racks = new RackMap(brokers.Select(broker => (broker.Id, broker.Rack)));
        foreach (BrokerSpec broker in brokers.OrderBy(broker => broker.Id))
            Add(broker);
        Active = [.. _brokers.Where(broker => broker.IsActive)];

        Dictionary<string, int> topics = new(StringComparer.Ordinal);
        foreach (PartitionSpec spec in partitions)
        {
            topics.TryAdd(spec.Name.Topic, topics.Count);
            _partitions.Add(new(spec, _partitions.Count, topics[spec.Name.Topic], [.. spec.Replicas.Select(Find)]));
        }

        foreach (PlannedPartition partition in _partitions.Order(PlannedPartition.BySize))
            Count(partition);

        // Where all disks are fairly full, the emptiest ones still take replicas, but none crosses the threshold.
        double emptiest = Active.Select(broker => broker.Usage).DefaultIfEmpty().Min();
        double ceiling = Math.Max(limits.DiskTarget, emptiest + 0.02);
        Ceiling = emptiest < limits.DiskThreshold ? Math.Min(ceiling, limits.DiskThreshold) : ceiling;
    }

    internal BalanceLimits Limits { get; }

    public IReadOnlyList<PlannedBroker> Brokers => _brokers;

    /// <summary>The brokers that take replicas, by id.</summary>
    public IReadOnlyList<PlannedBroker> Active { get; }

    /// <summary>In the order of the input.</summary>
    public IReadOnlyList<PlannedPartition> Partitions => _partitions;

    /// <summary>The fraction up to which a move that is not urgent may fill a disk.</summary>
    internal double Ceiling { get; }

    public PlannedBroker Find(BrokerId id) =>
        _byId.GetValueOrDefault(id) ?? Add(new BrokerSpec(id, null, BrokerUse.Unavailable));

    /// <summary>The counts within a tenth of the mean, and at least the two whole numbers next to it.</summary>
    internal (int Least, int Most) CountBounds(Func<PlannedBroker, int> count)
    {
        long total = Active.Sum(count);
        int brokers = Math.Max(1, Active.Count);
        return ((int)Math.Min(total / brokers, ((9 * total) + (10 * brokers) - 1) / (10 * brokers)),
            (int)Math.Max((total + brokers - 1) / brokers, 11 * total / (10 * brokers)));
    }

    internal long Mean(Func<PlannedBroker, long> load) => Active.Sum(load) / Math.Max(1, Active.Count);

    /// <summary>Whether a replica may move for the sake of balance.</summary>
    internal bool CanMove(PlannedPartition partition, PlannedBroker from, PlannedBroker to) =>
        partition.IsFree && CanMove(partition, from, to, Ceiling) && partition.LeaderRackGain(from, to) >= 0;

    /// <summary>Whether a move keeps the rack spread, and the destination's disk below a ceiling.</summary>
    internal static bool CanMove(PlannedPartition partition, PlannedBroker from, PlannedBroker to, double ceiling) =>
        !partition.IsOn(to) && partition.RackGain(from, to) >= 0 && partition.Fits(to)
        && to.UsageWith(partition.Bytes) <= ceiling;

    /// <summary>Moves a replica. The new one takes the position of the old one in the list.</summary>
    public void Move(
        PlannedPartition partition, PlannedBroker from, PlannedBroker to, MoveReason reason, string explanation)
    {
        partition.Replicas[Array.IndexOf(partition.Replicas, from)] = to;
        from.Remove(partition);
        to.Add(partition);
        from.Used -= partition.Bytes;
        to.Used += partition.Bytes;
        from.Free += partition.WasOn(from) ? 0 : partition.BytesNeeded;
        to.Free -= partition.WasOn(to) ? 0 : partition.BytesNeeded;
        Changed(partition, reason, explanation);
    }

    /// <summary>Appends a replica on a broker that has no disk, from which <see cref="Move"/> must take it.</summary>
    internal void AddReplica(PlannedPartition partition, PlannedBroker placeholder)
    {
        partition.Replicas = [.. partition.Replicas, placeholder];
        placeholder.Add(partition);
        Changed(partition, MoveReason.Drain, "");
    }

    internal void RemoveReplica(PlannedPartition partition, PlannedBroker from)
    {
        partition.Replicas = Array.FindAll(partition.Replicas, replica => replica != from);
        from.Remove(partition);
        from.Used -= partition.Bytes;
        Changed(partition, MoveReason.Drain, "");
    }

    /// <summary>Makes another replica the preferred leader.</summary>
    internal void Lead(PlannedPartition partition, PlannedBroker next, MoveReason reason, string explanation)
    {
        PlannedBroker[] replicas = partition.Replicas;
        (int first, int at) = (Array.IndexOf(replicas, partition.Leader), Array.IndexOf(replicas, next));
        (replicas[first], replicas[at]) = (next, replicas[first]);
        Changed(partition, reason, explanation);
    }

    /// <summary>The net change of each partition, in the order in which they were first changed.</summary>
    public List<PlannedMove> Moves() =>
    [
        .. from partition in _changed
           let target = partition.Replicas.Select(replica => replica.Id).ToArray()
           where !target.SequenceEqual(partition.Spec.Replicas)
           let bytes = partition.Bytes * partition.Replicas.Count(replica => !partition.WasOn(replica))
           let cause = partition.Cause!.Value
           select new PlannedMove(
               partition.Spec.Name, partition.Spec.Replicas, target, bytes, cause.Reason, cause.Explanation),
    ];

    private static void UpdateLeader(PlannedPartition partition)
    {
        CountLead(-1);
        partition.Leader = partition.FindLeader();
        CountLead(1);

        void CountLead(int sign)
        {
            if (partition.Leader is not { } leader)
                return;
            leader.Leads += sign;
            leader.Traffic += sign * partition.Spec.Traffic;
        }
    }

    private PlannedBroker Add(BrokerSpec spec)
    {
        string rack = _racks.KeyOf(spec.Id);
        _rackNumbers.TryAdd(rack, _rackNumbers.Count);
        var broker = new PlannedBroker(spec, _brokers.Count, _rackNumbers[rack]);
        _brokers.Add(broker);
        return _byId[spec.Id] = broker;
    }

    private void Count(PlannedPartition partition)
    {
        foreach (PlannedBroker replica in partition.Replicas)
            replica.Add(partition);
        UpdateLeader(partition);
        foreach ((BrokerId broker, long copied) in partition.Spec.Adding)
        {
            Find(broker).Free -= Math.Max(0, partition.BytesNeeded - copied);
            Find(broker).Used += Math.Max(0, partition.Bytes - copied);
        }

        foreach (BrokerId broker in partition.Spec.Removing)
            Find(broker).Used -= partition.Bytes;
    }

    private void Changed(PlannedPartition partition, MoveReason reason, string explanation)
    {
        UpdateLeader(partition);
        if (partition.Cause is not null)
            return;
        partition.Cause = (reason, explanation);
        _changed.Add(partition);
    }
}
