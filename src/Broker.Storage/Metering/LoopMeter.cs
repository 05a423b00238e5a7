namespace Broker.Storage;

/// <summary>
/// The busy time of one serial loop, which may move between threads. It joins its <see cref="LoopUsage"/> when it is
/// first charged, which never happens in a simulation. Thread-safe.
/// </summary>
/// <param name="kind">A metric label from a small, fixed set.</param>
internal sealed class LoopMeter(string kind, LoopUsage? usage = null) : IDisposable
{
    private readonly LoopUsage _usage = usage ?? LoopUsage.OfProcess;

    /// <summary>Twice the busy time. During a round it is odd, and less twice the round's start.</summary>
    private long _state;
    private volatile bool _hasJoined;

    /// <summary>The loop that the run queue charges for the thread's current work item.</summary>
    [field: ThreadStatic]
    public static LoopMeter? Current { get; set; }

    internal string Kind => kind;

    /// <summary>Guarded by the usage's lock.</summary>
    internal bool IsRetired { get; set; }

    /// <summary>The time that the usage has counted. Guarded by its lock.</summary>
    internal long Counted { get; set; }

    internal long Busy
    {
        get
        {
            long state = Volatile.Read(ref _state);
            return (state >> 1) + ((state & 1) == 0 ? 0 : LoopClock.Timestamp);
        }
    }

    /// <summary>Charges the whole current work item to this loop, unless another one claims it later.</summary>
    public void Claim() => Current = this;

    /// <summary>Adds a difference of <see cref="LoopClock"/> readings.</summary>
    public void Add(long ticks) => Change(2 * ticks);

    /// <summary>Begins a round whose elapsed time counts before it ends, in case it hangs. One at a time.</summary>
    public long BeginRound()
    {
        long now = LoopClock.Now;
        if (!LoopClock.IsCpuTime)
            Change(1 - (2 * now));
        return now;
    }

    /// <summary>Call on the same thread, with the result of <see cref="BeginRound"/>.</summary>
    public void EndRound(long began) => Change((2 * LoopClock.Now) - (LoopClock.IsCpuTime ? 2 * began : 1));

    /// <summary>Its time so far stays in the totals. Later charges are ignored.</summary>
    public void Dispose() => _usage.Retire(this);

    private void Change(long by)
    {
        Interlocked.Add(ref _state, by);
        if (_hasJoined)
            return;

        _hasJoined = true;
        _usage.Join(this);
    }
}
