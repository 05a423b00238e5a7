using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Assigns logs to the compaction lanes, and throttles them together. A sweep visits each due log once, and is followed
/// by a pause. One lane chooses at a time, outside the lock, and a log belongs to one lane at a time. Thread-safe.
/// </summary>
internal sealed class CompactionSchedule(ReplicaHostOptions options, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly ByteThrottle _throttle = new(options.CompactionBytesPerSecond, time);
    private readonly HashSet<PartitionId> _assigned = [];

    /// <summary>The logs to skip for the rest of the sweep. Only the lane that is choosing uses it.</summary>
    private readonly HashSet<PartitionId> _visited = [];

    private long? _pausedAt = time.GetTimestamp();
    private bool _isChoosing;
    private bool _trimsSoon;
    private bool _hasFailed;

    /// <summary>Raised when a lane that got an infinite delay should try again.</summary>
    public event Action? Changed;

    /// <summary>The delay until the next step of any pass.</summary>
    public TimeSpan ThrottleDelay
    {
        get
        {
            lock (_gate)
                return _throttle.Wait;
        }
    }

    public void SetRate(long bytesPerSecond) => _throttle.BytesPerSecond = bytesPerSecond;

    public void Spent(long bytes)
    {
        lock (_gate)
            _throttle.Spent(bytes);
    }

    /// <summary>Returns a log that the caller must release, or null and the delay until the next attempt.</summary>
    /// <param name="maxPasses">How many passes the free disk space allows. One is always allowed.</param>
    /// <param name="isDiskFull">Shortens the pause.</param>
    /// <param name="prepare">Begins a sweep. Returns whether the next one should follow soon.</param>
    /// <param name="choose">Returns a due log other than the given ones, or null.</param>
    public PartitionId? TryAssign(
        long maxPasses,
        bool isDiskFull,
        Func<bool> prepare,
        Func<IReadOnlySet<PartitionId>, PartitionId?> choose,
        out TimeSpan delay)
    {
        bool beginsSweep;
        lock (_gate)
        {
            bool isBlocked = _isChoosing || _assigned.Count >= Math.Max(1, maxPasses);
            delay = isBlocked ? Timeout.InfiniteTimeSpan : PauseLeft(isDiskFull);
            if (delay != TimeSpan.Zero)
                return null;

            (beginsSweep, _isChoosing, _pausedAt) = (_pausedAt is not null, true, null);
            if (beginsSweep)
            {
                _hasFailed = false;
                _visited.UnionWith(_assigned);
            }
        }

        if (beginsSweep)
            _trimsSoon = prepare();
        PartitionId? chosen = choose(_visited);
        lock (_gate)
        {
            _isChoosing = false;
            if (chosen is { } id)
            {
                _visited.Add(id);
                _assigned.Add(id);
            }
            else
            {
                _visited.Clear();
                _pausedAt = time.GetTimestamp();
            }
        }

        Changed?.Invoke();
        return chosen;
    }

    /// <summary>The caller must then call <see cref="TryAssign"/>, because no other lane is notified.</summary>
    public void Release(PartitionId id, bool hasFailed)
    {
        lock (_gate)
        {
            _assigned.Remove(id);
            _hasFailed |= hasFailed;
        }
    }

    private TimeSpan PauseLeft(bool isDiskFull)
    {
        if (_pausedAt is not { } since)
            return TimeSpan.Zero;
        bool isUrgent = (_trimsSoon || isDiskFull) && !_hasFailed && options.FullDiskRetry < options.CompactionInterval;
        TimeSpan left = (isUrgent ? options.FullDiskRetry : options.CompactionInterval) - time.GetElapsedTime(since);
        return left > TimeSpan.Zero ? left : TimeSpan.Zero;
    }
}
