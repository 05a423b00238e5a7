namespace Broker.Testing.Time;

/// <summary>A clock that runs like the system's, and can skip ahead. Thread-safe.</summary>
internal sealed class TestClock : TimeProvider
{
    private static readonly TimeSpan MaxSkipped = TimeSpan.FromDays(36_500);
    private static readonly TimeSpan MaxWait = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();
    private readonly long _started = System.GetTimestamp();
    private readonly HashSet<SkippingTimer> _armed = [];
    private long _skippedTicks;
    private int _firing;

    public TimeSpan Skipped => new(Volatile.Read(ref _skippedTicks));

    /// <summary>Zero or less until the callbacks of due timers have returned; the maximum without timers.</summary>
    public TimeSpan UntilNextTimer
    {
        get
        {
            lock (_gate)
            {
                return _firing > 0
                    ? TimeSpan.Zero
                    : _armed.Select(timer => timer.Due - Elapsed).DefaultIfEmpty(TimeSpan.MaxValue).Min();
            }
        }
    }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    private TimeSpan Elapsed => System.GetElapsedTime(_started) + Skipped;

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow() + Skipped;

    public override long GetTimestamp() => Elapsed.Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        var timer = new SkippingTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <exception cref="ArgumentOutOfRangeException">The clock cannot skip this time.</exception>
    public void Check(TimeSpan time)
    {
        if (time < TimeSpan.Zero || time > MaxSkipped - Skipped)
            throw new ArgumentOutOfRangeException(nameof(time), time, "Advance by 0 to 100 years in total.");
    }

    /// <summary>The timers that become due fire on the thread pool, and a periodic one only once.</summary>
    public void Skip(TimeSpan time)
    {
        lock (_gate)
        {
            Check(time);
            Volatile.Write(ref _skippedTicks, _skippedTicks + time.Ticks);
            foreach (SkippingTimer timer in _armed)
                timer.Arm();
        }
    }

    private sealed class SkippingTimer : ITimer
    {
        private readonly TestClock _clock;
        private readonly Action _callback;
        private readonly ITimer _inner;
        private TimeSpan _due;
        private TimeSpan _period;
        private bool _isDisposed;

        public SkippingTimer(TestClock clock, Action callback)
        {
            (_clock, _callback) = (clock, callback);
            _inner = System.CreateTimer(_ => Fire(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public TimeSpan Due => _due;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(dueTime, Timeout.InfiniteTimeSpan);
            ArgumentOutOfRangeException.ThrowIfLessThan(period, Timeout.InfiniteTimeSpan);
            lock (_clock._gate)
            {
                _clock._armed.Remove(this);
                if (!_isDisposed && dueTime != Timeout.InfiniteTimeSpan)
                {
                    (_due, _period) = (_clock.Elapsed + dueTime, period);
                    _clock._armed.Add(this);
                    Arm();
                }

                return !_isDisposed;
            }
        }

        public void Arm()
        {
            double left = Math.Clamp((_due - _clock.Elapsed).TotalMilliseconds, 0, MaxWait.TotalMilliseconds);
            _inner.Change(TimeSpan.FromMilliseconds(Math.Ceiling(left)), Timeout.InfiniteTimeSpan);
        }

        public void Dispose()
        {
            lock (_clock._gate)
            {
                _isDisposed = true;
                _clock._armed.Remove(this);
            }

            _inner.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        private void Fire()
        {
            lock (_clock._gate)
            {
                if (!_clock._armed.Contains(this))
                    return;
                if (_due > _clock.Elapsed)
                {
                    Arm();
                    return;
                }

                Change(_period > TimeSpan.Zero ? _period : Timeout.InfiniteTimeSpan, _period);
                _clock._firing++;
            }

            try
            {
                _callback();
            }
            finally
            {
                lock (_clock._gate)
                    _clock._firing--;
            }
        }
    }
}
