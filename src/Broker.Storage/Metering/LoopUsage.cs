namespace Broker.Storage;

/// <summary>Sums <see cref="LoopMeter"/>s by kind, so that a connection needs no series. Thread-safe.</summary>
internal sealed class LoopUsage
{
    private readonly Lock _gate = new();
    private readonly HashSet<LoopMeter> _meters = [];
    private readonly Dictionary<string, Sums> _kinds = [];

    /// <summary>Brokers that share a process also share its threads.</summary>
    public static LoopUsage OfProcess { get; } = new();

    public IReadOnlyList<LoopTotals> Sample()
    {
        lock (_gate)
        {
            foreach (LoopMeter meter in _meters)
                Count(meter);

            List<LoopTotals> totals = [];
            foreach ((string kind, Sums sums) in _kinds)
            {
                (sums.Busiest, sums.Largest) = (sums.Busiest + sums.Largest, 0);
                totals.Add(new(kind, sums.Loops, LoopClock.ToTimeSpan(sums.Busy), LoopClock.ToTimeSpan(sums.Busiest)));
            }

            return totals;
        }
    }

    internal void Join(LoopMeter meter)
    {
        lock (_gate)
        {
            if (meter.IsRetired || !_meters.Add(meter))
                return;

            _kinds.TryAdd(meter.Kind, new Sums());
            _kinds[meter.Kind].Loops++;
        }
    }

    internal void Retire(LoopMeter meter)
    {
        lock (_gate)
        {
            meter.IsRetired = true;
            if (_meters.Remove(meter))
                Count(meter).Loops--;
        }
    }

    private Sums Count(LoopMeter meter)
    {
        // An earlier sample may have counted a round slightly past its end.
        long added = Math.Max(0, meter.Busy - meter.Counted);
        meter.Counted += added;
        Sums sums = _kinds[meter.Kind];
        (sums.Busy, sums.Largest) = (sums.Busy + added, Math.Max(sums.Largest, added));
        return sums;
    }

    private sealed class Sums
    {
        public int Loops { get; set; }

        public long Busy { get; set; }

        public long Busiest { get; set; }

        /// <summary>The most that one loop has added since the last sample.</summary>
        public long Largest { get; set; }
    }
}
