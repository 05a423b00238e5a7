using Broker.Model;

namespace Broker.Replication;

/// <summary>
/// Assigns logs to the compaction lanes, and throttles them together. A sweep visits each due log once, and is followed
/// by a pause. On a full disk, sweeps of the coordinators' logs interrupt a long sweep. One lane chooses at a time,
/// outside the lock, and a log belongs to one lane at a time. Thread-safe.
/// </summary>
internal sealed class CompactionSchedule(ReplicaHostOptions options, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly ByteThrottle _throttle = new(options.CompactionBytesPerSecond, time);
    private readonly HashSet<PartitionId> _assigned = [];
    private readonly Sweep _all = new(time);
    private readonly Sweep _coordinators = new(time);

    /// <summary>The logs whose pass failed less than a compaction interval ago. Sweeps skip them.</summary>
    private readonly Dictionary<PartitionId, long> _failedAt = [];

    private bool _isChoosing;
    private bool _trimsSoon;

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
            delay = isBlocked ? Timeout.InfiniteTimeSpan : _all.PauseLeft(Pause(isDiskFull));
            if (delay != TimeSpan.Zero)
                return null;

            beginsSweep = BeginChoosing(_all);
            if (beginsSweep)
                _coordinators.End();
        }

        if (beginsSweep)
            _trimsSoon = prepare();
        return Choose(_all, choose);
    }

    /// <summary>
    /// For a full disk, on which coordinators cannot wait for the end of a long sweep or pass. Returns a log that the
    /// caller must release, or null.
    /// </summary>
    /// <param name="suspendsPass">The caller has a log, whose pass waits until the returned log is released.</param>
    /// <param name="prepare">Begins a sweep of the coordinators' logs.</param>
    /// <param name="choose">Returns a due log of a coordinator other than the given ones, or null.</param>
    public PartitionId? TryAssignCoordinator(
        bool suspendsPass, Action prepare, Func<IReadOnlySet<PartitionId>, PartitionId?> choose)
    {
        bool beginsSweep;
        lock (_gate)
        {
            bool hasTurn = suspendsPass || (_assigned.Count == 0 && _all.PausedAt is null);
            if (_isChoosing || !hasTurn || _coordinators.PauseLeft(Pause(isDiskFull: true)) != TimeSpan.Zero)
                return null;
            beginsSweep = BeginChoosing(_coordinators);
        }

        if (beginsSweep)
            prepare();
        return Choose(_coordinators, choose);
    }

    /// <summary>The caller must then ask for another log, because no other lane is notified.</summary>
    public void Release(PartitionId id, bool hasFailed)
    {
        lock (_gate)
        {
            _assigned.Remove(id);
            if (hasFailed)
                _failedAt[id] = time.GetTimestamp();
        }
    }

    /// <summary>Under the lock. Returns whether the sweep begins with this choice.</summary>
    private bool BeginChoosing(Sweep sweep)
    {
        bool beginsSweep = sweep.PausedAt is not null;
        (_isChoosing, sweep.PausedAt) = (true, null);
        sweep.Visited.UnionWith(_assigned);
        foreach ((PartitionId id, long failedAt) in _failedAt)
        {
            if (time.GetElapsedTime(failedAt) < options.CompactionInterval)
                sweep.Visited.Add(id);
            else
                _failedAt.Remove(id);
        }

        return beginsSweep;
    }

    private PartitionId? Choose(Sweep sweep, Func<IReadOnlySet<PartitionId>, PartitionId?> choose)
    {
        PartitionId? chosen = choose(sweep.Visited);
        lock (_gate)
        {
            _isChoosing = false;
            if (chosen is { } id)
            {
                sweep.Visited.Add(id);
                _assigned.Add(id);
            }
            else
            {
                sweep.End();
            }
        }

        Changed?.Invoke();
        return chosen;
    }

    private TimeSpan Pause(bool isDiskFull) =>
        (_trimsSoon || isDiskFull) && options.FullDiskRetry < options.CompactionInterval
            ? options.FullDiskRetry
            : options.CompactionInterval;

    private sealed class Sweep(TimeProvider time)
    {
        /// <summary>The logs to skip for the rest of the sweep. Only the lane that is choosing uses it.</summary>
        public HashSet<PartitionId> Visited { get; } = [];

        /// <summary>Null while the sweep is in progress.</summary>
        public long? PausedAt { get; set; } = time.GetTimestamp();

        public TimeSpan PauseLeft(TimeSpan pause)
        {
            TimeSpan left = PausedAt is { } since ? pause - time.GetElapsedTime(since) : TimeSpan.Zero;
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }

        public void End()
        {
            Visited.Clear();
            PausedAt = time.GetTimestamp();
        }
    }
}
