using Microsoft.Extensions.Logging;

namespace Broker.Client.Hosting.Processing;

/// <summary>
/// Admits one handler's calls: all while it is closed, and one probe per pause while it is open. Thread-safe.
/// </summary>
/// <remarks>
/// A failure alone does not show whether the record or a dependency is at fault. So probes prefer untried records, and
/// a record that keeps failing after a later call has succeeded does not open the circuit again.
/// </remarks>
internal sealed class CircuitBreaker(CircuitBreakerOptions options, string group, TimeProvider clock, ILogger log)
{
    private const int MaxRemembered = 20_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<RecordId, History> _failed = [];
    private readonly List<Waiter> _waiters = [];
    private readonly TimeSpan _maxPause = new(Math.Max(options.BreakDuration.Ticks, options.BreakDurationMax.Ticks));
    private FailureStreak _streak;
    private TimeSpan _pause;
    private ITimer? _timer;
    private long _timers;
    private bool _isProbeDue;

    // The latest failure while the circuit is open, and null while it is closed.
    private volatile Exception? _cause;

    // Calls are numbered in the order of their admission. These are such numbers; _probe is 0 unless one is running.
    private long _admitted;
    private long _lastSuccess;
    private long _lastBeforeChange;
    private long _probe;

    public bool IsOpen => _cause is not null;

    public bool IsProbing => Volatile.Read(ref _probe) != 0;

    public bool HasFailed(RecordId record)
    {
        lock (_lock)
            return _failed.ContainsKey(record);
    }

    /// <summary>Null unless the circuit holds records back.</summary>
    public string? Describe()
    {
        lock (_lock)
        {
            return _cause is { } cause && (_waiters.Count > 0 || _probe != 0)
                ? $"its circuit breaker is open, and probes every {_pause}: {cause.Message}"
                : null;
        }
    }

    /// <summary>Waits until a call may start. Report its result with the returned permit.</summary>
    /// <param name="record">Null for any record that has not been tried.</param>
    public async ValueTask<CallPermit> EnterAsync(RecordId? record, CancellationToken token)
    {
        Waiter waiter;
        lock (_lock)
        {
            int probes = IsOpen && record is { } id && _failed.TryGetValue(id, out History known) ? known.Probes : -1;
            if (!IsOpen || probes >= options.MaxProbesPerRecord)
                return new(++_admitted, IsProbe: false);
            waiter = new(probes);
            _waiters.Add(waiter);
            AdmitProbe();
        }

        using CancellationTokenRegistration cancellation = token.Register(() =>
        {
            lock (_lock)
            {
                if (_waiters.Remove(waiter))
                    waiter.SetCanceled(token);
            }
        });
        return await waiter.Task.ConfigureAwait(false);
    }

    public void Succeeded(CallPermit call, RecordId record)
    {
        lock (_lock)
        {
            _failed.Remove(record);
            long earlierSuccess = _lastSuccess;
            (_streak, _lastSuccess) = (default, Math.Max(_lastSuccess, call.Number));
            if (!IsOpen || call.Number <= _lastBeforeChange)
                return;

            // The dependency may fail again at once, so this success costs the held records only one of their probes.
            foreach (var (id, held) in _failed.Where(each => each.Value.LastBeforeFailure >= earlierSuccess).ToArray())
            {
                if (held.Recoveries < options.MaxRecoveriesPerRecord)
                    _failed[id] = new(_admitted, held.Probes + 1, held.Recoveries + 1);
            }

            (_cause, _lastBeforeChange, _probe) = (null, _admitted, 0);
            _timer?.Dispose();
            _waiters.ForEach(waiter => waiter.SetResult(new(++_admitted, IsProbe: false)));
            _waiters.Clear();
        }

        log.CircuitClosed(group);
    }

    /// <summary>Returns true if the failure is part of an outage, and must not count against the record.</summary>
    /// <param name="isAtLimit">The record is about to be dead-lettered, so it gets its probes first.</param>
    public bool Failed(CallPermit call, RecordId record, Exception error, bool isAtLimit = false)
    {
        lock (_lock)
        {
            History history = Remember(record, call.IsProbe);
            bool isPoison = history.Probes >= options.MaxProbesPerRecord;
            if (IsOpen)
            {
                _cause = error;
                if (call.Number == _probe)
                    Pause(_pause * 2);
                return !isPoison;
            }

            if (call.Number <= _lastBeforeChange)
                return true;
            if (isPoison || _lastSuccess > history.LastBeforeFailure)
                return false;
            _streak = _streak.With(record);
            if (!isAtLimit && !_streak.Reaches(options.FailureThreshold))
                return false;
            (_cause, _lastBeforeChange) = (error, _admitted);
            Pause(options.BreakDuration);
        }

        log.CircuitOpened(error, group);
        return true;
    }

    /// <summary>The call was not made, or its result is no evidence. Has no effect after a reported result.</summary>
    public void Return(CallPermit call)
    {
        lock (_lock)
        {
            if (!call.IsProbe || call.Number != _probe)
                return;
            (_probe, _isProbeDue) = (0, true);
            AdmitProbe();
        }
    }

    private History Remember(RecordId record, bool isProbe)
    {
        if (!_failed.TryGetValue(record, out History history))
        {
            // Dead letters, and records that another instance has finished, are removed only here.
            if (_failed.Count >= MaxRemembered)
                _failed.Clear();
            history = new(_admitted, 0);
        }

        return _failed[record] = history with { Probes = history.Probes + (isProbe ? 1 : 0) };
    }

    private void Pause(TimeSpan pause)
    {
        (_probe, _pause) = (0, pause < _maxPause ? pause : _maxPause);
        ScheduleProbe(_pause);
    }

    private void AdmitProbe()
    {
        if (!_isProbeDue || _waiters.MinBy(waiter => waiter.Probes) is not { } next)
            return;
        _waiters.Remove(next);
        _probe = ++_admitted;

        // A probe that hangs must not be the last one.
        ScheduleProbe(_maxPause);
        next.SetResult(new(_probe, IsProbe: true));
    }

    private void ScheduleProbe(TimeSpan delay)
    {
        _isProbeDue = false;
        _timer?.Dispose();
        _timer = clock.CreateTimer(OnTimer, ++_timers, delay, Timeout.InfiniteTimeSpan);
    }

    private void OnTimer(object? number)
    {
        lock (_lock)
        {
            _isProbeDue |= (long)number! == _timers;
            AdmitProbe();
        }
    }

    /// <param name="LastBeforeFailure">The last call that was admitted before the record first failed.</param>
    /// <param name="Probes">The probes that it has failed.</param>
    /// <param name="Recoveries">How often another record has closed the circuit while this one was held.</param>
    private readonly record struct History(long LastBeforeFailure, int Probes, int Recoveries = 0);

    private sealed class Waiter(int probes)
        : TaskCompletionSource<CallPermit>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        /// <summary>The probes that its record has failed, or -1 if that has never failed.</summary>
        public int Probes => probes;
    }
}

/// <summary>A call that the circuit breaker has admitted; the default value if there is no breaker.</summary>
internal readonly record struct CallPermit(long Number, bool IsProbe);
