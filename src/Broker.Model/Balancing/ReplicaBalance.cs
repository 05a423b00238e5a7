namespace Broker.Model.Balancing;

/// <summary>
/// Evens out replica counts. A replica moves to a broker with at least two fewer, while one of the two is out of
/// bounds. Its size is chosen so that the bytes arrive within their bounds too, and nothing is copied twice.
/// </summary>
internal sealed class ReplicaBalance(ReplicaLayout layout)
{
    private const int Samples = 16;

    private readonly (int Least, int Most) _bounds = layout.CountBounds(broker => broker.Replicas);
    private readonly long _meanBytes = layout.Mean(broker => broker.Bytes);
    private int _steps;

    public static void Run(ReplicaLayout layout)
    {
        var balance = new ReplicaBalance(layout);
        new BrokerPairs(layout, broker => (broker.Replicas, broker.Bytes), balance.IsNeeded, balance.TryStep).Run();
    }

    private bool IsNeeded(PlannedBroker from, PlannedBroker to) =>
        from.Replicas >= to.Replicas + 2 && (from.Replicas > _bounds.Most || to.Replicas < _bounds.Least);

    private bool TryStep(PlannedBroker from, PlannedBroker to)
    {
        (int surplus, int deficit) = (from.Replicas - _bounds.Most, _bounds.Least - to.Replicas);
        double ideal = Math.Max(0, Math.Max(
            surplus > 0 ? (from.Bytes - (1.08 * _meanBytes)) / surplus : 0,
            deficit > 0 ? ((0.92 * _meanBytes) - to.Bytes) / deficit : 0));
        if (Nearest(from, to, (long)ideal) is not { } best)
            return false;

        // While typical replicas will do, take from each topic in turn: choosing by size alone would give the
        // destination whole topics, and with them all their load.
        double typical = (double)from.Bytes / from.Replicas;
        if (ideal >= 0.75 * typical && ideal <= 1.25 * typical)
            best = MostUneven(from, to, best, ideal, ideal * (Math.Max(surplus, deficit) - 1) / 2);

        string explanation = $"Broker {from.Id} has {from.Replicas} replicas and broker {to.Id} has {to.Replicas}.";
        layout.Move(best, from, to, MoveReason.Replicas, explanation);
        return true;
    }

    private PlannedPartition? Nearest(PlannedBroker from, PlannedBroker to, long bytes)
    {
        IReadOnlyList<PlannedPartition> all = from.Partitions;
        int above = PlannedPartition.FirstOfAtLeast(all, bytes);
        for (int below = above - 1; below >= 0 || above < all.Count;)
        {
            bool isAbove = below < 0 || (above < all.Count && all[above].Bytes - bytes <= bytes - all[below].Bytes);
            PlannedPartition next = isAbove ? all[above++] : all[below--];
            if (layout.CanMove(next, from, to))
                return next;
        }

        return null;
    }

    // Of a sample of replicas, the one whose topic is most uneven between the two; then one that evens out leaders.
    private PlannedPartition MostUneven(
        PlannedBroker from, PlannedBroker to, PlannedPartition best, double ideal, double deviation)
    {
        int stride = (from.Replicas / Samples) + 1;
        for (int i = (int)((uint)(_steps++ * 7919L) % stride); i < from.Replicas; i += stride)
        {
            PlannedPartition next = from.Partitions[i];
            if (Math.Abs(next.Bytes - ideal) <= deviation && Score(next) > Score(best)
                && layout.CanMove(next, from, to))
            {
                best = next;
            }
        }

        return best;

        int Score(PlannedPartition partition) =>
            (2 * (from.ReplicasOf(partition.Topic) - to.ReplicasOf(partition.Topic)))
            + ((partition.Leader == from) == (from.Leads > to.Leads + 1) ? 1 : 0);
    }
}
