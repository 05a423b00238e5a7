namespace Broker.Client.Handling;

/// <summary>
/// Calls that wait for an open circuit. One of them is admitted after each pause, which doubles with each that fails,
/// up to its maximum. Guarded by the breaker's lock, which the timer takes.
/// </summary>
/// <param name="hungAfter">The next probe no longer waits for a running one after this time.</param>
/// <param name="admit">Returns the number of the next call.</param>
internal sealed class ProbeLine(
    TimeSpan firstPause, TimeSpan maxPause, TimeSpan hungAfter, Lock breakerLock, TimeProvider clock, Func<long> admit)
{
    private readonly List<Waiter> _waiters = [];
    private readonly TimeSpan _maxPause = maxPause > firstPause ? maxPause : firstPause;
    private TimeSpan _pause;
    private ITimer? _timer;
    private long _timers;
    private bool _isDue;

    /// <summary>The number of the running probe, or 0.</summary>
    private long _probe;

    public bool IsProbing => Volatile.Read(ref _probe) != 0;

    public bool IsEmpty => _waiters.Count == 0 && _probe == 0;

    /// <param name="probes">The probes that the record has failed. The record with the fewest goes first.</param>
    public Waiter Add(int probes)
    {
        Waiter waiter = new(probes);
        _waiters.Add(waiter);
        AdmitProbe();
        return waiter;
    }

    public bool Remove(Waiter waiter) => _waiters.Remove(waiter);

    public void Open() => Pause(firstPause);

    public void Close()
    {
        _probe = 0;
        _timer?.Dispose();
        _waiters.ForEach(waiter => waiter.SetResult(new(admit(), IsProbe: false)));
        _waiters.Clear();
    }

    public void Failed(CallPermit call)
    {
        if (call.IsProbe && call.Number == _probe)
            Pause(_pause * 2);
    }

    /// <summary>Lets another call take the place of a probe that had no result.</summary>
    public void Return(CallPermit call)
    {
        if (call.Number != _probe)
            return;
        (_probe, _isDue) = (0, true);
        AdmitProbe();
    }

    private void Pause(TimeSpan pause)
    {
        (_probe, _pause) = (0, pause < _maxPause ? pause : _maxPause);
        Schedule(_pause);
    }

    private void AdmitProbe()
    {
        if (!_isDue || _waiters.MinBy(waiter => waiter.Probes) is not { } next)
            return;
        _waiters.Remove(next);
        _probe = admit();

        // A probe that hangs must not be the last one.
        Schedule(hungAfter > _maxPause ? hungAfter : _maxPause);
        next.SetResult(new(_probe, IsProbe: true));
    }

    private void Schedule(TimeSpan delay)
    {
        _isDue = false;
        _timer?.Dispose();
        _timer = clock.CreateTimer(OnTimer, ++_timers, delay, Timeout.InfiniteTimeSpan);
    }

    private void OnTimer(object? number)
    {
        lock (breakerLock)
        {
            _isDue |= (long)number! == _timers;
            AdmitProbe();
        }
    }

    internal sealed class Waiter(int probes)
        : TaskCompletionSource<CallPermit>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public int Probes => probes;
    }
}

/// <summary>A call that the circuit breaker has admitted; the default value if there is no breaker.</summary>
internal readonly record struct CallPermit(long Number, bool IsProbe);
