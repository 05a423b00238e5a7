namespace Broker.Server.Queues.State;

/// <summary>
/// Counts the runs and timers of a broker, or of one partition within the broker's budget. It refuses nothing, since
/// replicas must apply what is committed: leaders check <see cref="IsFull"/> instead. Thread-safe.
/// </summary>
internal sealed class ShareBudget(long limit, ShareBudget? parent = null)
{
    /// <summary>A share-partition may always use this many entries, so that others cannot block it.</summary>
    public const int GuaranteedEntries = 256;

    /// <summary>
    /// A snapshot must fit one peer frame of 64 MiB. A run is stored in at most 27 bytes, and counts twice on the
    /// leader, which has a committed and a working copy.
    /// </summary>
    public const int MaxPartitionEntries = 4_000_000;

    private readonly Lock _gate = new();
    private long _used;
    private bool _isClosed;

    public bool IsFull => Volatile.Read(ref _used) >= limit || parent is { IsFull: true };

    public bool IsHalfFull => Volatile.Read(ref _used) >= limit / 2 || parent is { IsHalfFull: true };

    /// <param name="entries">Negative to free entries.</param>
    public void Add(long entries)
    {
        if (entries == 0)
            return;
        lock (_gate)
        {
            if (_isClosed)
                return;
            Volatile.Write(ref _used, _used + entries);
            parent?.Add(entries);
        }
    }

    /// <summary>Frees all entries and ignores later changes.</summary>
    public void Close()
    {
        lock (_gate)
        {
            Add(-_used);
            _isClosed = true;
        }
    }
}
