namespace Broker.Model.Balancing;

/// <summary>A partition's replicas after the moves planned so far.</summary>
internal sealed class PlannedPartition
{
    internal static readonly Comparer<PlannedPartition> BySize = Comparer<PlannedPartition>.Create(
        (left, right) => left.Bytes != right.Bytes ? left.Bytes.CompareTo(right.Bytes) : left.Index - right.Index);

    private readonly PlannedBroker[] _before;

    internal PlannedPartition(PartitionSpec spec, int index, int topic, PlannedBroker[] replicas)
    {
        (Spec, Index, Topic, Replicas) = (spec, index, topic, replicas);
        (Bytes, IsFree) = (spec.Bytes, spec.Mobility == Mobility.Free);
        _before = [.. replicas];
    }

    public PartitionSpec Spec { get; }

    /// <summary>Its position in <see cref="ReplicaLayout.Partitions"/>.</summary>
    internal int Index { get; }

    /// <summary>Equal for the partitions of one topic.</summary>
    internal int Topic { get; }

    public long Bytes { get; }

    /// <summary>A tenth more than its size, because records keep arriving during a copy.</summary>
    internal long BytesNeeded => Bytes + (Bytes / 10);

    internal bool IsFree { get; }

    /// <summary>The preferred leader first. Do not modify the array.</summary>
    public PlannedBroker[] Replicas { get; internal set; }

    /// <summary>The first active replica in the most preferred rack; null if there is none.</summary>
    internal PlannedBroker? Leader { get; set; }

    /// <summary>The cause of its first change, which is the most important one; null while it has none.</summary>
    public (MoveReason Reason, string Explanation)? Cause { get; internal set; }

    /// <summary>The position of the first partition of at least this size in a list that is sorted by size.</summary>
    internal static int FirstOfAtLeast(IReadOnlyList<PlannedPartition> sorted, long bytes)
    {
        (int low, int high) = (0, sorted.Count);
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = sorted[middle].Bytes < bytes ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    public bool IsOn(PlannedBroker broker) => Contains(Replicas, broker);

    internal bool WasOn(PlannedBroker broker) => Contains(_before, broker);

    /// <summary>Whether the broker has the disk space for a replica.</summary>
    public bool Fits(PlannedBroker broker) => broker.Free > BytesNeeded || WasOn(broker);

    /// <summary>The replicas in a rack, without the one that would move and those that are leaving.</summary>
    internal int OthersIn(int rack, PlannedBroker moving)
    {
        int count = 0;
        foreach (PlannedBroker replica in Replicas)
            count += replica.Rack == rack && replica != moving && !replica.IsLeaving ? 1 : 0;
        return count;
    }

    /// <summary>
    /// Positive if the move spreads the replicas more evenly over racks, and negative if it concentrates them. Counting
    /// racks would not do: five replicas survive the loss of any rack as 2+2+1, but not as 3+1+1.
    /// </summary>
    internal int RackGain(PlannedBroker from, PlannedBroker to) => OthersIn(from.Rack, from) - OthersIn(to.Rack, from);

    /// <summary>The position of a broker's rack in the leader racks. Unlisted racks share the last one.</summary>
    internal int RankOf(PlannedBroker broker)
    {
        int rank = 0;
        while (rank < Spec.LeaderRacks.Count && Spec.LeaderRacks[rank] != broker.RackName)
            rank++;
        return rank;
    }

    /// <summary>Whether the broker's rack is as preferred as that of the leader.</summary>
    internal bool MayBeLedBy(PlannedBroker broker) => Leader is null || RankOf(broker) <= RankOf(Leader);

    /// <summary>
    /// Positive if a move improves the best leader rack with a replica, or else the second best, which leads during an
    /// outage of the best. Negative if it does the opposite.
    /// </summary>
    internal int LeaderRackGain(PlannedBroker from, PlannedBroker to) =>
        Spec.LeaderRacks.Count == 0 ? 0 : RankScore(from, from) - RankScore(from, to);

    internal PlannedBroker? FindLeader()
    {
        PlannedBroker? best = null;
        foreach (PlannedBroker replica in Replicas)
            best = replica.IsActive && (best is null || RankOf(replica) < RankOf(best)) ? replica : best;
        return best;
    }

    private int RankScore(PlannedBroker from, PlannedBroker to)
    {
        int unlisted = Spec.LeaderRacks.Count;
        (int best, int second) = (unlisted, unlisted);
        foreach (PlannedBroker replica in Replicas)
        {
            int rank = replica == from ? RankOf(to) : replica.IsActive ? RankOf(replica) : unlisted;
            if (rank != best)
                (best, second) = rank < best ? (rank, best) : (best, Math.Min(second, rank));
        }

        return (best * (unlisted + 1)) + second;
    }

    private static bool Contains(PlannedBroker[] brokers, PlannedBroker broker)
    {
        foreach (PlannedBroker each in brokers)
        {
            if (each == broker)
                return true;
        }

        return false;
    }
}
