using Microsoft.Extensions.Logging;

namespace Broker.Client.Handling;

/// <summary>
/// Decides whether a handler's failures are caused by their records or by an outage. Admits all calls while the circuit
/// is closed, and only probes while it is open. Thread-safe.
/// </summary>
/// <remarks>
/// Only other records show which of the two it is. If most of them fail too, the circuit opens. If they succeed, the
/// record is at fault. Until that is clear, the record's last attempt waits.
/// </remarks>
internal sealed partial class CircuitBreaker
{
    private const int MaxRemembered = 20_000;

    private readonly Lock _lock = new();
    private readonly BreakerSettings _settings;
    private readonly string _group;
    private readonly TimeProvider _clock;
    private readonly ILogger _log;
    private readonly Dictionary<RecordPosition, History> _failed = [];
    private readonly List<LastAttempt> _lastAttempts = [];

    // Untried records have their own pause, which does not grow, so that bad records do not delay a good one.
    private readonly ProbeLine _untried;
    private readonly ProbeLine _retried;

    private FailureStreak _streak;
    private RecentRecords _recent;
    private Exception? _lastError;
    private volatile bool _isOpen;

    // Calls are numbered in the order of their admission. These are such numbers.
    private long _admitted;
    private long _lastSuccess;
    private long _lastBeforeChange;

    public CircuitBreaker(BreakerSettings settings, string group, TimeProvider clock, ILogger log)
    {
        (_settings, _group, _clock, _log) = (settings, group, clock, log);
        _untried = new(settings.Pause, settings.Pause, settings.MaxPause, _lock, clock, () => ++_admitted);
        _retried = new(settings.Pause, settings.MaxPause, settings.MaxPause, _lock, clock, () => ++_admitted);
    }

    public bool IsOpen => _isOpen;

    public bool IsProbing => _untried.IsProbing || _retried.IsProbing;

    public bool HasFailed(RecordPosition record)
    {
        lock (_lock)
            return _failed.ContainsKey(record);
    }

    /// <summary>Null unless records are held back.</summary>
    public string? Describe()
    {
        lock (_lock)
        {
            return !_untried.IsEmpty || !_retried.IsEmpty
                ? $"its circuit breaker is open, because most calls fail (if their records are bad, let ShouldRetry "
                    + $"reject them): {_lastError!.Message}"
                : _lastAttempts is [{ Record: var record }, ..]
                    ? $"{record.Partition} offset {record.Offset} waits for its last attempt, because few calls "
                        + $"have succeeded since it failed: {_lastError!.Message}"
                    : null;
        }
    }

    /// <summary>Waits until a call may start. Report its result with the returned permit.</summary>
    /// <param name="record">Null for any record that has not been tried.</param>
    public async ValueTask<CallPermit> EnterAsync(RecordPosition? record, CancellationToken token)
    {
        ProbeLine line;
        ProbeLine.Waiter waiter;
        lock (_lock)
        {
            int probes = IsOpen && record is { } id && _failed.TryGetValue(id, out History known) ? known.Probes : -1;
            if (!IsOpen || probes >= _settings.MaxProbesPerRecord)
                return new(++_admitted, IsProbe: false);
            line = probes < 0 ? _untried : _retried;
            waiter = line.Add(probes);
        }

        using CancellationTokenRegistration cancellation = token.Register(() =>
        {
            lock (_lock)
            {
                if (line.Remove(waiter))
                    waiter.SetCanceled(token);
            }
        });
        return await waiter.Task.ConfigureAwait(false);
    }

    /// <summary>Waits while the record <see cref="IsUndecided"/>, until the time is over.</summary>
    /// <param name="also">Ends the wait too.</param>
    /// <returns>Whether the record's failures no longer count, because there is an outage.</returns>
    public async Task<bool> WaitBeforeLastAttemptAsync(
        RecordPosition record, TimeSpan limit, CancellationToken token, Task? also = null)
    {
        LastAttempt? waiter = null;
        lock (_lock)
        {
            if (IsUndecided(record))
                _lastAttempts.Add(waiter = new(record));
        }

        if (waiter is not null)
        {
            Task ended = also is null ? waiter.Task : Task.WhenAny(waiter.Task, also);
            await ended.WaitAsync(limit, _clock, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        lock (_lock)
        {
            if (waiter is not null && _lastAttempts.Remove(waiter))
                token.ThrowIfCancellationRequested();
            return IsOpen && _failed.GetValueOrDefault(record).Probes < _settings.MaxProbesPerRecord;
        }
    }

    /// <summary>Whether the record has failed, and later ones have not shown whether that is an outage.</summary>
    public bool IsUndecided(RecordPosition record)
    {
        lock (_lock)
        {
            return !IsOpen && _failed.TryGetValue(record, out History history)
                && history.Probes < _settings.MaxProbesPerRecord
                && (_lastSuccess <= history.LastBeforeFailure
                    || _recent.Failures - history.Recent.Failures > _recent.Successes - history.Recent.Successes);
        }
    }

    public void Succeeded(CallPermit call, RecordPosition record)
    {
        lock (_lock)
        {
            bool hadFailed = _failed.Remove(record);
            long earlierSuccess = _lastSuccess;
            (_streak, _lastSuccess) = (default, Math.Max(_lastSuccess, call.Number));
            _recent.Succeeded(hadFailed);
            WakeLastAttempts();
            if (!IsOpen || call.Number <= _lastBeforeChange)
                return;
            Close(earlierSuccess, isRecovery: hadFailed);
        }

        LogClosed(_log, _group);
    }

    /// <summary>Returns true if the failure is part of an outage, and must not count against the record.</summary>
    /// <param name="isNearLimit">The record has at most one attempt left, so two failing records suffice.</param>
    public bool Failed(CallPermit call, RecordPosition record, Exception error, bool isNearLimit = false)
    {
        lock (_lock)
        {
            _lastError = error;
            History history = Remember(record, call);
            bool isPoison = history.Probes >= _settings.MaxProbesPerRecord;
            if (IsOpen)
            {
                _untried.Failed(call);
                _retried.Failed(call);
                return !isPoison;
            }

            if (call.Number <= _lastBeforeChange)
                return true;
            if (isPoison || !IsOutage(record, history, isNearLimit))
                return false;
            (_isOpen, _lastBeforeChange) = (true, _admitted);
            _untried.Open();
            _retried.Open();
            WakeLastAttempts();
        }

        LogOpened(_log, error, _group);
        return true;
    }

    /// <summary>The call was not made, or its result is no evidence. Has no effect after a reported result.</summary>
    public void Return(CallPermit call)
    {
        if (!call.IsProbe)
            return;
        lock (_lock)
        {
            _untried.Return(call);
            _retried.Return(call);
        }
    }

    [LoggerMessage(40, LogLevel.Error, "Group {Group}: circuit breaker opened; calls pause until a probe succeeds")]
    private static partial void LogOpened(ILogger log, Exception error, string group);

    [LoggerMessage(41, LogLevel.Information, "Group {Group}: circuit breaker closed; calls resume")]
    private static partial void LogClosed(ILogger log, string group);

    private bool IsOutage(RecordPosition record, History history, bool isNearLimit)
    {
        if (isNearLimit && _recent.MostFail)
            return true;
        if (_lastSuccess > history.LastBeforeFailure)
            return false;
        _streak = _streak.With(record);
        return _streak.Reaches(_settings.FailureThreshold)
            || (_streak.HasSeveralRecords && (isNearLimit || _lastAttempts.Count > 0));
    }

    /// <param name="isRecovery">
    /// A held record has succeeded. The dependency may fail again at once, so that is no evidence against the others.
    /// </param>
    private void Close(long earlierSuccess, bool isRecovery)
    {
        foreach (var (id, held) in _failed.Where(each => each.Value.LastFailure > earlierSuccess).ToArray())
        {
            History since = isRecovery ? new(_admitted, _recent) : held;
            _failed[id] = since with { Probes = held.Probes + 1 };
        }

        (_isOpen, _lastBeforeChange) = (false, _admitted);
        _retried.Close();
        _untried.Close();
    }

    private void WakeLastAttempts()
    {
        foreach (LastAttempt waiter in _lastAttempts)
        {
            if (!IsUndecided(waiter.Record))
                waiter.TrySetResult();
        }
    }

    private History Remember(RecordPosition record, CallPermit call)
    {
        if (!_failed.TryGetValue(record, out History history))
        {
            // Dead letters, and records that another instance has finished, are removed only here.
            if (_failed.Count >= MaxRemembered)
                _failed.Clear();
            _recent.Failed();
            history = new(_admitted, _recent);
        }

        return _failed[record] = history with
        {
            LastFailure = call.Number,
            Probes = history.Probes + (call.IsProbe ? 1 : 0),
        };
    }

    /// <param name="LastBeforeFailure">The last call that was admitted before the record first failed.</param>
    /// <param name="Recent">The counts at that time.</param>
    /// <param name="LastFailure">Its latest failed call.</param>
    /// <param name="Probes">The probes that it has failed.</param>
    private readonly record struct History(
        long LastBeforeFailure, RecentRecords Recent, long LastFailure = 0, int Probes = 0);

    private sealed class LastAttempt(RecordPosition record)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public RecordPosition Record => record;
    }
}
