using Broker.Interleaving.Scheduling;

namespace Broker.Interleaving;

/// <summary>
/// A clock that moves on request, and to the next timer when no thread can run. Each expiry starts a thread that the
/// schedule may delay. So, as with real timers, callbacks come late, overlap, and follow a change or disposal.
/// </summary>
public sealed class VirtualTime : TimeProvider
{
    private static readonly DateTimeOffset Origin = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly Scheduler _scheduler;
    private readonly List<VirtualTimer> _armed = [];

    internal VirtualTime(Scheduler scheduler) => _scheduler = scheduler;

    public TimeSpan Elapsed { get; private set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => TimeSpan.TicksPerDay + Elapsed.Ticks;

    public override DateTimeOffset GetUtcNow() => Origin + Elapsed;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Moves the clock and queues the callbacks that are due, without waiting for them.</summary>
    public void Advance(TimeSpan span)
    {
        _scheduler.MaybeSwitch(isSynchronization: true);
        MoveTo(Elapsed + span);
        _scheduler.MaybeSwitch(isSynchronization: true);
    }

    internal bool TryAdvanceToNextTimer()
    {
        if (_armed.Count == 0)
            return false;

        MoveTo(_armed.Min(timer => timer.Due));
        return true;
    }

    private void MoveTo(TimeSpan now)
    {
        Elapsed = now;
        foreach (VirtualTimer timer in _armed.FindAll(timer => timer.Due <= now))
            timer.Expire();
    }

    private sealed class VirtualTimer(VirtualTime time, Action callback) : ITimer
    {
        private readonly List<ControlledThread> _callbacks = [];
        private TimeSpan _period;
        private bool _isDisposed;

        public TimeSpan Due { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            long milliseconds = (long)dueTime.TotalMilliseconds;
            ArgumentOutOfRangeException.ThrowIfLessThan(milliseconds, -1, nameof(dueTime));
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(milliseconds, uint.MaxValue, nameof(dueTime));
            time._armed.Remove(this);
            if (_isDisposed || milliseconds == Timeout.Infinite)
                return !_isDisposed;

            (Due, _period) = (time.Elapsed + dueTime, period);
            time._armed.Add(this);
            if (dueTime <= TimeSpan.Zero)
                Expire();
            return true;
        }

        public void Expire()
        {
            Change(_period > TimeSpan.Zero ? _period : Timeout.InfiniteTimeSpan, _period);
            _callbacks.RemoveAll(thread => thread.IsFinished);
            _callbacks.Add(time._scheduler.Spawn("timer", callback));
        }

        public void Dispose()
        {
            _isDisposed = true;
            time._armed.Remove(this);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return new ValueTask(time._scheduler.Start(() =>
            {
                time._scheduler.Block("timer callbacks", () => _callbacks.TrueForAll(thread => thread.IsFinished));
                return Task.CompletedTask;
            }));
        }
    }
}
