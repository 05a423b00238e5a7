namespace Broker.Model.Balancing;

// A step takes a replica to a broker with fewer bytes and, if the counts require it, a smaller one back. Both brokers
// end up between their former sizes, so the steps terminate. The two must differ by more than the tolerance: otherwise
// a broker that can never be balanced, as with unequal racks, would cause a move whenever sizes drift.

/// <summary>Brings each broker's bytes within a tenth of the mean, or as near as whole partitions allow.</summary>
internal sealed class ByteBalance(ReplicaLayout layout)
{
    /// <summary>A step may copy at most this many times the bytes that it gains.</summary>
    private const int MaxCostPerGain = 50;

    /// <summary>The mean bytes of the active brokers.</summary>
    public long Mean { get; } = layout.Mean(broker => broker.Bytes);

    /// <summary>The bytes by which a balanced broker may differ from the mean.</summary>
    public long Tolerance => Math.Max(Mean / 10, layout.Limits.NegligibleBytes);

    internal static bool Run(ReplicaLayout layout)
    {
        var balance = new ByteBalance(layout);
        return new BrokerPairs(layout, broker => (broker.Bytes, 0), balance.IsNeeded, balance.TryStep).Run();
    }

    private static long SizeOf(PlannedPartition? partition) => partition?.Bytes ?? 0;

    private long Excess(PlannedBroker from, PlannedBroker to) =>
        Math.Max(from.Bytes - Mean, Mean - to.Bytes) - Tolerance;

    private bool IsNeeded(PlannedBroker from, PlannedBroker to) =>
        Excess(from, to) > 0 && from.Bytes - to.Bytes > Tolerance;

    private bool TryStep(PlannedBroker from, PlannedBroker to)
    {
        // Aim a little inside the bounds, so that the next few records do not cause another move.
        long gap = from.Bytes - to.Bytes;
        long aim = Math.Min(gap / 2, Excess(from, to) + (Tolerance / 10));
        bool mustSwap = MustSwap(from, to);
        PlannedPartition? largest = from.Partitions.Reverse().FirstOrDefault(each => layout.CanMove(each, from, to));
        PlannedPartition? smallest =
            mustSwap ? to.Partitions.FirstOrDefault(each => layout.CanMove(each, to, from)) : null;
        if (largest is null || (mustSwap && smallest is null))
            return false;

        (PlannedPartition there, PlannedPartition? back) = (largest, smallest);
        double best = Score(largest, smallest);
        if (largest.Bytes - SizeOf(smallest) > aim)
            Search();
        if (best <= 0)
            return false;

        string explanation =
            $"Broker {from.Id} stores {ByteText.Of(from.Bytes)} and broker {to.Id} stores {ByteText.Of(to.Bytes)}.";
        layout.Move(there, from, to, MoveReason.Bytes, explanation);
        if (back is not null)
            layout.Move(back, to, from, MoveReason.Bytes, $"{explanation} This replica is swapped for a larger one.");
        return true;

        void Search()
        {
            List<PlannedPartition> backs = [.. to.Partitions.Where(each => layout.CanMove(each, to, from))];
            foreach (PlannedPartition partition in from.Partitions.Where(each => layout.CanMove(each, from, to)))
            {
                Consider(partition, smallest);
                int at = PlannedPartition.FirstOfAtLeast(backs, partition.Bytes - aim);
                for (int i = Math.Max(0, at - 1); i <= at && i < backs.Count; i++)
                    Consider(partition, backs[i]);
            }
        }

        void Consider(PlannedPartition partition, PlannedPartition? other)
        {
            if (Score(partition, other) is var score && score > best)
                (there, back, best) = (partition, other, score);
        }

        // The needed bytes gained per byte copied. A fixed cost for each step favours few large moves.
        double Score(PlannedPartition partition, PlannedPartition? other)
        {
            (long net, long cost) = (partition.Bytes - SizeOf(other), partition.Bytes + SizeOf(other));
            long gain = Math.Min(net, gap - net);
            return gain < Math.Max(cost / MaxCostPerGain, layout.Limits.NegligibleBytes / 64)
                ? 0
                : Math.Min(gain, aim) / (cost + (aim / 4.0));
        }
    }

    // A replica may move alone if the counts stay within their bounds and get no further apart.
    private bool MustSwap(PlannedBroker from, PlannedBroker to)
    {
        (int least, int most) = layout.CountBounds(broker => broker.Replicas);
        return from.Replicas <= to.Replicas
            && (from.Replicas <= Math.Max(least, layout.Active.Min(broker => broker.Replicas))
                || to.Replicas >= Math.Min(most, layout.Active.Max(broker => broker.Replicas)));
    }
}
