namespace Broker.Testing.Faults;

/// <summary>The system clock, with timers that fire only after a pause. Time passes, as in a stopped process.</summary>
internal sealed class PausableTime(ActiveFaults faults, CancellationToken killed) : TimeProvider
{
    private bool IsPaused => faults.HasAny(FaultKinds.Pause) && !killed.IsCancellationRequested;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new PausableTimer(this, callback, state, dueTime, period);

    private Task UntilResumedAsync() => faults.WaitWhileAsync(FaultKinds.Pause, killed);

    private sealed class PausableTimer : ITimer
    {
        private readonly PausableTime _time;
        private readonly TimerCallback _callback;
        private readonly ITimer _inner;
        private bool _isDeferred;

        public PausableTimer(PausableTime time, TimerCallback callback, object? state, TimeSpan due, TimeSpan period)
        {
            _time = time;
            _callback = callback;
            _inner = System.CreateTimer(Fire, state, due, period);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Volatile.Write(ref _isDeferred, false);
            return _inner.Change(dueTime, period);
        }

        public void Dispose()
        {
            Volatile.Write(ref _isDeferred, false);
            _inner.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Volatile.Write(ref _isDeferred, false);
            return _inner.DisposeAsync();
        }

        // The periods that a pause covers count as one.
        private void Fire(object? state)
        {
            if (!_time.IsPaused)
                _callback(state);
            else if (!Interlocked.Exchange(ref _isDeferred, true))
                _ = FireLaterAsync(state);
        }

        private async Task FireLaterAsync(object? state)
        {
            await _time.UntilResumedAsync().ConfigureAwait(false);
            if (Interlocked.Exchange(ref _isDeferred, false))
                _callback(state);
        }
    }
}
