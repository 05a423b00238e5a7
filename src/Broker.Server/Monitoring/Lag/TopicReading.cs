using Broker.Protocol.Admin.Lag;

namespace Broker.Server.Monitoring.Lag;

/// <summary>Follows one consumer group in one topic from one measurement to the next. Not thread-safe.</summary>
internal sealed class TopicReading(string group, string topic)
{
    /// <summary>For a stall, and for how long a skip and a commit count as recent.</summary>
    internal const long LimitMs = 600_000;

    private Dictionary<int, (LaggingPosition Position, SampledLog Log)>? _positions;
    private TrendWindow? _trend;
    private long _stallLimitMs = LimitMs;
    private bool _hasMembers;
    private long _lag;
    private bool _isComplete;
    private bool _isTracked;
    private long? _commitSum;
    private long _nextCommitSum;
    private long _progressAt = long.MinValue / 2;
    private long _passed;
    private long _passedAt;
    private bool _hasPassedExpired;

    public string Group => group;

    public string Topic => topic;

    /// <summary>Whether its partitions without a commit count: members read them, or hung while they did.</summary>
    public bool CountsUncommitted { get; private set; }

    /// <summary>The deleted offsets that the group has moved past in this measurement.</summary>
    public long JustPassed { get; private set; }

    public int PositionCount => _positions?.Count ?? 0;

    public IEnumerable<KeyValuePair<int, (LaggingPosition Position, SampledLog Log)>> Positions => _positions ?? [];

    /// <summary>Begins a measurement.</summary>
    /// <param name="maxPollInterval">Null if no member subscribes to the topic.</param>
    public void Begin(TimeSpan? maxPollInterval)
    {
        (_lag, _isComplete, _isTracked, _nextCommitSum, JustPassed) = (0, true, true, 0, 0);
        _hasMembers = maxPollInterval is not null;
        CountsUncommitted |= _hasMembers;
        if (maxPollInterval is { } interval)
            _stallLimitMs = Math.Max(LimitMs, 2 * (long)interval.TotalMilliseconds);
    }

    /// <param name="canTrack">Whether there is memory for another position.</param>
    public void Add(long now, long stepMs, int partition, long committed, SampledLog log, bool canTrack)
    {
        _nextCommitSum = unchecked(_nextCommitSum + committed + 1);
        _isComplete &= log.IsCurrent;
        _lag += log.Bounds?.LagOf(committed, log.Gaps) ?? 0;
        if (!log.IsCurrent)
            return;

        LaggingPosition? position = _positions?.GetValueOrDefault(partition).Position;
        (long skipped, bool hasExpired) = (position?.Skipped ?? 0, position?.HasExpired ?? false);
        if ((committed == LaggingPosition.NoCommit ? log.Bounds!.Start : committed) >= log.Bounds!.End)
        {
            _positions?.Remove(partition);
        }
        else if (position is not null || canTrack)
        {
            position ??= new();
            position.Update(now, stepMs, log, committed, _hasMembers);
            (_positions ??= [])[partition] = (position, log);
        }
        else
        {
            _isTracked = false;
        }

        if (skipped > 0 && committed >= log.Bounds.Start)
            (JustPassed, _hasPassedExpired) = (JustPassed + skipped, _hasPassedExpired || hasExpired);
    }

    /// <summary>For a partition that the group does not read, or no longer does.</summary>
    public void Omit(int partition) => _positions?.Remove(partition);

    /// <summary>Ends a measurement.</summary>
    public MeasuredLag End(long now)
    {
        if (_commitSum is { } earlier && earlier != _nextCommitSum)
            _progressAt = now;
        _commitSum = _nextCommitSum;
        if (JustPassed > 0)
            (_passed, _passedAt) = (_passed + JustPassed, now);
        else if (now - _passedAt > LimitMs)
            (_passed, _hasPassedExpired) = (0, false);

        Totals totals = Sum(now);
        bool isRunning = _hasMembers || totals.StalledMs > 0 || now - _progressAt <= LimitMs;
        CountsUncommitted = _hasMembers || totals.HasUncommittedStall;
        string? trend = TrendOf(now, totals, isRunning);
        LagStatus status = new(totals.AgeMs, trend, totals.LeftMs, totals.Skipped + _passed);
        return new(group, topic, IsShare: false, _lag, status)
        {
            IsComplete = _isComplete,
            IsRunning = isRunning,
            StalledMs = totals.StalledMs,
            IsStalledAtCommit = totals.IsStalledAtCommit,
            WaitsForTransaction = totals.WaitsForTransaction,
            HasExpired = totals.HasExpired || _hasPassedExpired,
            IsAtRisk = totals.IsNearDeletion && MeasuredLag.IsLosingGround(trend),
        };
    }

    private string? TrendOf(long now, in Totals totals, bool isRunning)
    {
        if (!totals.IsWaiting && _isTracked)
        {
            _trend = null;
            return LagStatus.CaughtUp;
        }

        if (totals.StalledMs >= _stallLimitMs)
            return LagStatus.Stalled;
        if (isRunning)
            return totals.AgeMs is { } age ? (_trend ??= new()).Add(now, age, _lag) : null;
        _trend = null;
        return LagStatus.Stopped;
    }

    private Totals Sum(long now)
    {
        Totals totals = new() { AgeMs = _isTracked ? 0 : null };
        foreach ((_, (LaggingPosition position, SampledLog log)) in Positions)
        {
            (long? age, long? left) = (position.AgeMs(now), position.RetentionLeftMs(now, log));
            bool isStalled = position.StalledMs >= _stallLimitMs;
            totals.AgeMs = (totals.AgeMs, age) is ({ } one, { } other) ? Math.Max(one, other) : null;
            totals.LeftMs = left < totals.LeftMs ? left : totals.LeftMs ?? left;
            totals.StalledMs = Math.Max(totals.StalledMs, position.StalledMs);
            totals.Skipped += position.Skipped;
            totals.HasExpired |= position.HasExpired;
            totals.IsWaiting |= position.IsWaiting;
            totals.IsStalledAtCommit |= isStalled && position.HasCommit;
            totals.HasUncommittedStall |= position is { HasCommit: false, StalledMs: > 0 };
            totals.WaitsForTransaction |= isStalled && log.Bounds!.Stable <= position.Offset;

            // Without a commit, the position is the log start, which is always the next to be deleted.
            totals.IsNearDeletion |= position.HasCommit && MeasuredLag.IsNearDeletion(age, left);
        }

        return totals;
    }

    private record struct Totals(
        long? AgeMs, long? LeftMs, long StalledMs, long Skipped, bool IsWaiting, bool IsStalledAtCommit,
        bool HasUncommittedStall, bool WaitsForTransaction, bool IsNearDeletion, bool HasExpired);
}
