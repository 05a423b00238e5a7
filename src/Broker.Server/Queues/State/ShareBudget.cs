using Broker.Server.Budgets;

namespace Broker.Server.Queues.State;

/// <summary>
/// Counts the runs and timers of one partition within the broker's budget. It refuses nothing, since replicas must
/// apply what is committed: leaders check <see cref="IsFull"/> instead. Thread-safe.
/// </summary>
internal sealed class ShareBudget(long limit, StateBudget broker, string topic)
{
    public const int EntryBytes = 48;

    /// <summary>Replaces <see cref="GuaranteedEntries"/> once the reserve is used too.</summary>
    public const int MinEntries = 16;

    /// <summary>A share-partition may take this many entries from the reserve, whatever the others use.</summary>
    public const int GuaranteedEntries = 256;

    /// <summary>
    /// A snapshot must fit one peer frame of 64 MiB. A run is stored in at most 27 bytes, and counts twice on the
    /// leader, which has a committed and a working copy.
    /// </summary>
    public const int MaxPartitionEntries = 4_000_000;

    private readonly Lock _gate = new();
    private long _committed;
    private long _working;
    private long _used;
    private bool _isClosed;

    public bool IsFull => Volatile.Read(ref _used) >= limit || !broker.Allows(topic, 1, isExisting: false);

    public bool IsExhausted => broker.IsExhausted;

    public bool IsHalfFull => Volatile.Read(ref _used) >= limit / 2 || broker.Used >= broker.Limit / 2;

    /// <summary>Whether indexes and extra locks may grow. They leave some entries to the state itself.</summary>
    public bool HasSpare => Volatile.Read(ref _used) < limit / 8 * 7 && !IsFull;

    /// <summary>Counts a change in the committed state, or in the leader's working copy.</summary>
    public void Add(long committed = 0, long working = 0)
    {
        if (committed == 0 && working == 0)
            return;
        lock (_gate)
        {
            if (_isClosed)
                return;

            // A follower counts the working copy that it will need as the leader.
            (_committed, _working) = (_committed + committed, _working + working);
            long used = _committed + Math.Max(_committed, _working);
            broker.Add(topic, (used - _used) * EntryBytes);
            Volatile.Write(ref _used, used);
        }
    }

    /// <summary>Frees all entries and ignores later changes.</summary>
    public void Close()
    {
        lock (_gate)
        {
            Add(-_committed, -_working);
            _isClosed = true;
        }
    }
}
