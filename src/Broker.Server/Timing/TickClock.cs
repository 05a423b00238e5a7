namespace Broker.Server.Timing;

/// <summary>
/// Fires the periodic work of one broker from one timer, so that it shares a wake-up (decision 0127). A timer fires at
/// the tick that is nearest to its time, up to half a tick early or late, so this clock is not for timeouts. A timer
/// whose time is no multiple of the tick is an ordinary one. Thread-safe.
/// </summary>
internal sealed class TickClock(TimeProvider time) : TimeProvider
{
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);

    private static readonly SynchronizationContext Pool = new();

    private readonly Lock _gate = new();

    /// <summary>Those of every tick come first, because the first callback does not wait for another thread.</summary>
    private readonly List<TickTimer> _armed = [];

    /// <summary>Runs from the first armed timer until a tick finds none.</summary>
    private ITimer? _ticker;

    public override long TimestampFrequency => time.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => time.LocalTimeZone;

    /// <summary>A broker's shared tick. Any other clock, such as that of a unit test, is returned as it is.</summary>
    public static TimeProvider Of(TimeProvider time) => (time as ClusterClock)?.Ticks ?? time;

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
            _ticker ??= time.CreateTimer(static self => ((TickClock)self!).Fire(), this, Tick, Tick);
            return true;
        }
    }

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
            for (int i = 0; i < _armed.Count; i++)
            {
                TickTimer timer = _armed[i];
                if (timer.Period != Tick && time.GetElapsedTime(timer.Since, now) < timer.Wait - (Tick / 2))
                    continue;
                (timer.Since, timer.Wait) = (now, timer.Period);
                if (timer.Period <= TimeSpan.Zero)
                    _armed.RemoveAt(i--);

                // A callback that blocks must not delay the others.
                if (first is null)
                    first = timer;
                else
                    (SynchronizationContext.Current ?? Pool).Post(timer.Callback, timer.State);
            }
        }

        first?.Callback(first.State);
    }

    private sealed class TickTimer(TickClock clock, SendOrPostCallback callback, object? state) : ITimer
    {
        public SendOrPostCallback Callback => callback;

        public object? State => state;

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
