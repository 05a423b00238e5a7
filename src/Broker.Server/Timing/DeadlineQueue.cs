namespace Broker.Server.Timing;

/// <summary>A heap of deadlines by due time, and a timer that is armed only for the first. Thread-safe.</summary>
internal sealed class DeadlineQueue : IDisposable
{
    /// <summary>
    /// Deadlines that are due this soon after the timer fires expire with it, so they share one wake-up.
    /// </summary>
    private static readonly TimeSpan Grain = TimeSpan.FromMilliseconds(2);

    private readonly Lock _gate = new();
    private readonly Deadlines _clock;
    private readonly ITimer _timer;
    private readonly DeadlineHeap _waiting = new();
    private readonly List<Deadline> _expired = [];
    private long _armedFor = long.MaxValue;
    private bool _firing;

    public DeadlineQueue(Deadlines clock)
    {
        _clock = clock;
        _timer = clock.Time.CreateTimer(
            static self => ((DeadlineQueue)self!).Fire(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public void Add(Deadline deadline, long due)
    {
        lock (_gate)
        {
            _waiting.Add(deadline, due);
            Arm();
        }
    }

    public bool Remove(Deadline deadline)
    {
        lock (_gate)
            return _waiting.Remove(deadline);
    }

    public void Dispose() => _timer.Dispose();

    private void Fire()
    {
        lock (_gate)
        {
            // Add can re-arm the timer after it has expired but before its callback gets here, so that two callbacks
            // overlap. The first one arms the timer again for whatever has become due.
            if (_firing)
                return;

            _firing = true;
            long due = _clock.After(Grain);
            while (_waiting.First is { } first && first.Due <= due)
            {
                _waiting.Remove(first);
                _expired.Add(first);
            }
        }

        // Outside the lock, because a callback may add or remove deadlines. The firing thread owns the list.
        foreach (Deadline deadline in _expired)
            deadline.Expired();

        _expired.Clear();
        lock (_gate)
        {
            _firing = false;
            _armedFor = long.MaxValue;
            Arm();
        }
    }

    private void Arm()
    {
        if (_firing || _waiting.First is not { } first || first.Due >= _armedFor)
            return;

        _armedFor = first.Due;
        double milliseconds = Math.Min(Math.Ceiling(_clock.Until(first.Due).TotalMilliseconds), int.MaxValue);
        _timer.Change(TimeSpan.FromMilliseconds(milliseconds), Timeout.InfiniteTimeSpan);
    }
}
