namespace Broker.Storage;

/// <summary>
/// Estimates the CPU time of garbage collection pauses, whose elapsed time includes waiting for a core. The workstation
/// collector runs on a thread that allocates, so a pause is charged the most CPU time that any thread used between its
/// clock readings before and after the pause. Thread-safe.
/// </summary>
internal sealed class PauseMeter(LoopMeter meter)
{
    private static readonly PauseMeter Shared = new(new LoopMeter("gc"));

    [ThreadStatic]
    private static (long CpuTime, int Collections, TimeSpan Paused) _last;

    private readonly Lock _gate = new();
    private readonly (int Collection, long Charged)[] _recent = new (int, long)[64];

    /// <summary>Call with each reading of the thread's CPU time, in nanoseconds.</summary>
    public static void Observe(long cpuTime)
    {
        int collections = GC.CollectionCount(0);
        if (collections != _last.Collections)
        {
            TimeSpan paused = GC.GetTotalPauseDuration();
            long elapsed = (long)(paused - _last.Paused).TotalNanoseconds;
            if (_last.CpuTime != 0)
                Shared.Charge(collections, Math.Min(cpuTime - _last.CpuTime, elapsed));
            (_last.Collections, _last.Paused) = (collections, paused);
        }

        _last.CpuTime = cpuTime;
    }

    /// <summary>Raises the time of the collection with this number.</summary>
    public void Charge(int collection, long ticks)
    {
        lock (_gate)
        {
            (int known, long charged) = _recent[collection % _recent.Length];
            long more = known == collection ? ticks - charged : ticks;
            if (known > collection || more <= 0)
                return;

            meter.Add(more);
            _recent[collection % _recent.Length] = (collection, ticks);
        }
    }
}
