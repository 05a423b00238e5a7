using Broker.Model;

namespace Broker.Server.Reconciliation;

/// <summary>
/// Tracks the replicas that an unexpected exception has ended, and decides when each is reopened. The delay starts at
/// one second and doubles. After the last attempt, a replica stays closed until the broker restarts. Thread-safe.
/// </summary>
internal sealed class ReplicaQuarantine(TimeProvider time)
{
    public const int MaxAttempts = 10;

    /// <summary>A replica that has not failed for this long gets all of its attempts again.</summary>
    private static readonly TimeSpan StablePeriod = TimeSpan.FromHours(1);

    private static readonly TimeSpan MinWait = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private readonly SortedDictionary<PartitionId, Entry> _entries = [];

    private enum Phase
    {
        Closed,
        Reopening,
        Running,
    }

    /// <summary>The time until the next attempt; infinite if there is none.</summary>
    public TimeSpan NextAttempt
    {
        get
        {
            lock (_gate)
            {
                TimeSpan? wait = _entries.Values.Where(each => each.Phase == Phase.Closed).Min(WaitOf);
                return wait < MinWait ? MinWait : wait ?? Timeout.InfiniteTimeSpan;
            }
        }
    }

    /// <summary>The replicas that are not running, sorted.</summary>
    public (PartitionId Id, bool NeedsRestart)[] Current()
    {
        lock (_gate)
        {
            return [.. _entries.Where(each => each.Value.Phase != Phase.Running)
                .Select(each => (each.Key, WaitOf(each.Value) is null))];
        }
    }

    public bool IsClosed(PartitionId id)
    {
        lock (_gate)
            return _entries.GetValueOrDefault(id)?.Phase == Phase.Closed;
    }

    public void Add(PartitionId id)
    {
        lock (_gate)
        {
            Entry? last = _entries.GetValueOrDefault(id);
            if (last?.Phase == Phase.Closed)
                return;

            int earlier = last is not null && time.GetElapsedTime(last.FailedAt) < StablePeriod ? last.Failures : 0;
            _entries[id] = new Entry(Phase.Closed, earlier + 1, time.GetTimestamp());
        }
    }

    /// <summary>Returns whether the replica may be opened now.</summary>
    public bool TryBeginOpening(PartitionId id)
    {
        lock (_gate)
        {
            if (_entries.GetValueOrDefault(id) is not { Phase: Phase.Closed } entry)
                return true;
            if (WaitOf(entry) is not { Ticks: <= 0 })
                return false;

            _entries[id] = entry with { Phase = Phase.Reopening };
            return true;
        }
    }

    /// <summary>Ends the quarantine, unless the replica has already failed again.</summary>
    public void Opened(PartitionId id)
    {
        lock (_gate)
        {
            if (_entries.GetValueOrDefault(id) is { Phase: Phase.Reopening } entry)
                _entries[id] = entry with { Phase = Phase.Running };
        }
    }

    /// <summary>Forgets the replicas that were deleted or reassigned.</summary>
    public void Retain(Predicate<PartitionId> isAssigned)
    {
        lock (_gate)
            _entries.Keys.Where(id => !isAssigned(id)).ToList().ForEach(id => _entries.Remove(id));
    }

    private TimeSpan? WaitOf(Entry entry) => entry.Failures > MaxAttempts
        ? null
        : TimeSpan.FromSeconds(1 << (entry.Failures - 1)) - time.GetElapsedTime(entry.FailedAt);

    private sealed record Entry(Phase Phase, int Failures, long FailedAt);
}
