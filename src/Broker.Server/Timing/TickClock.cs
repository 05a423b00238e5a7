using Broker.Replication;

namespace Broker.Server.Timing;

/// <summary>
/// Fires the periodic work of one broker from one timer, so that it shares a wake-up (docs/design/runtime.md). A timer
/// fires at the nearest <see cref="Tick"/> or <see cref="SlowTick"/>, and so up to half of that early or late. A timer
/// whose time is no multiple of the tick is exact. The callback of a timer that was created in the
/// <see cref="RunQueueContext"/> runs on an I/O thread, and that of any other on the thread pool. Thread-safe.
/// </summary>
internal sealed class TickClock(TimeProvider time) : TimeProvider
{
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);

    /// <summary>Timers of a multiple of this fire together, so that they share the pool's wake-ups.</summary>
    public static readonly TimeSpan SlowTick = 10 * Tick;

    private static readonly SynchronizationContext Pool = new();

    private readonly Lock _gate = new();

    /// <summary>Those of every tick come first, because the first callback does not wait for another thread.</summary>
    private readonly List<TickTimer> _armed = [];

    /// <summary>Runs from the first armed timer until a tick finds none.</summary>
    private ITimer? _ticker;
    private long _lastSlowTick = time.GetTimestamp();

    public override long TimestampFrequency => time.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => time.LocalTimeZone;

    public override DateTimeOffset GetUtcNow() => time.GetUtcNow();

    public override long GetTimestamp() => time.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (!IsOnTick(dueTime) || (period > TimeSpan.Zero && !IsOnTick(period)))
            return time.CreateTimer(callback, state, dueTime, period);
        TickTimer timer = new(this, new(callback), state);
        timer.Change(dueTime, period);
        return timer;
    }

    private static bool IsOnTick(TimeSpan span) => span > TimeSpan.Zero && span.Ticks % Tick.Ticks == 0;

    private bool Arm(TickTimer timer, TimeSpan dueTime, TimeSpan period)
    {
        lock (_gate)
        {
            _armed.Remove(timer);
            if (timer.IsDisposed || dueTime == Timeout.InfiniteTimeSpan)
                return !timer.IsDisposed;
            (timer.Since, timer.Wait, timer.Period) = (time.GetTimestamp(), dueTime, period);
            _armed.Insert(period == Tick ? 0 : _armed.Count, timer);
            _ticker ??= RunQueueContext.Start(StartTicker);
            return true;
        }
    }

    private ITimer StartTicker() => time.CreateTimer(static self => ((TickClock)self!).Fire(), this, Tick, Tick);

    private void Fire()
    {
        TickTimer? first = null;
        lock (_gate)
        {
            if (_armed.Count == 0)
            {
                _ticker?.Dispose();
                _ticker = null;
            }

            // Elapsed time decides, so a burst of ticks after a starved thread pool does not shorten a wait.
            long now = time.GetTimestamp();
            if (time.GetElapsedTime(_lastSlowTick, now) >= SlowTick - (Tick / 2))
                _lastSlowTick = now;
            for (int i = 0; i < _armed.Count; i++)
            {
                TickTimer timer = _armed[i];
                if (!IsDue(timer, now))
                    continue;
                (timer.Since, timer.Wait) = (now, timer.Period);
                if (timer.Period <= TimeSpan.Zero)
                    _armed.RemoveAt(i--);

                // A callback that blocks must not delay the others.
                if (timer.MayBlock && SynchronizationContext.Current is RunQueueContext)
                    Pool.Post(timer.Callback, timer.State);
                else if (first is null)
                    first = timer;
                else
                    (SynchronizationContext.Current ?? Pool).Post(timer.Callback, timer.State);
            }
        }

        first?.Callback(first.State);
    }

    private bool IsDue(TickTimer timer, long now)
    {
        TimeSpan left = timer.Wait - time.GetElapsedTime(timer.Since, now);
        return timer.Wait.Ticks % SlowTick.Ticks == 0
            ? _lastSlowTick == now && left <= SlowTick / 2
            : timer.Period == Tick || left <= Tick / 2;
    }

    private sealed class TickTimer(TickClock clock, SendOrPostCallback callback, object? state) : ITimer
    {
        public SendOrPostCallback Callback => callback;

        public object? State => state;

        public bool MayBlock { get; } = SynchronizationContext.Current is not RunQueueContext;

        public bool IsDisposed { get; private set; }

        public long Since { get; set; }

        public TimeSpan Wait { get; set; }

        public TimeSpan Period { get; set; }

        public bool Change(TimeSpan dueTime, TimeSpan period) => clock.Arm(this, dueTime, period);

        public void Dispose()
        {
            IsDisposed = true;
            Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
