namespace Broker.Model.Balancing;

/// <summary>
/// Separates the leaders of hot partitions. Where the leader counts require it, the other broker's coldest partition
/// goes back in exchange. Traffic fluctuates, so the tolerance is a fifth of the mean.
/// </summary>
internal sealed class TrafficBalance(ReplicaLayout layout)
{
    private readonly long _mean = layout.Mean(broker => broker.Traffic);
    private readonly (int Least, int Most) _leads = layout.CountBounds(broker => broker.Leads);

    private long Tolerance => Math.Max(_mean / 5, layout.Limits.NegligibleTraffic);

    public static void Run(ReplicaLayout layout)
    {
        var balance = new TrafficBalance(layout);
        new BrokerPairs(layout, broker => (broker.Traffic, 0), balance.IsNeeded, balance.TryStep).Run();
    }

    private static IEnumerable<PlannedPartition> Transferable(PlannedBroker from, PlannedBroker to) =>
        from.Partitions.Where(each => each.Leader == from && each.IsFree && each.IsOn(to) && each.MayBeLedBy(to));

    private bool IsNeeded(PlannedBroker from, PlannedBroker to) =>
        from.Traffic - to.Traffic > Tolerance && Math.Max(from.Traffic - _mean, _mean - to.Traffic) > Tolerance;

    private bool TryStep(PlannedBroker from, PlannedBroker to)
    {
        bool mustSwap = from.Leads <= to.Leads && (from.Leads <= _leads.Least || to.Leads >= _leads.Most);
        PlannedPartition? back = mustSwap ? Transferable(to, from).MinBy(each => each.Spec.Traffic) : null;
        if (!to.CanLead || (mustSwap && (back is null || !from.CanLead)))
            return false;

        // A transfer that would merely reverse the imbalance is not worth the pause in writes.
        long gap = from.Traffic - to.Traffic;
        PlannedPartition? hot = Transferable(from, to)
            .Where(each => Net(each) > layout.Limits.NegligibleTraffic / 64 && gap - Net(each) >= Tolerance / 2)
            .MaxBy(each => Math.Min(Net(each), gap - Net(each)));
        if (hot is null)
            return false;

        string explanation = $"Broker {from.Id} serves {ByteText.Of(from.Traffic)}/s as a leader and broker {to.Id} "
            + $"serves {ByteText.Of(to.Traffic)}/s.";
        layout.Lead(hot, to, MoveReason.Traffic, explanation);
        if (back is not null)
            layout.Lead(back, from, MoveReason.Traffic, $"{explanation} This leader is swapped for a busier one.");
        return true;

        long Net(PlannedPartition partition) => partition.Spec.Traffic - (back?.Spec.Traffic ?? 0);
    }
}
