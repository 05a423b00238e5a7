namespace Broker.Storage;

/// <summary>Counts bytes in use against a capacity. Never blocks. Thread-safe.</summary>
public sealed class MemoryBudget(long capacity)
{
    private long _used;

    public long Capacity => capacity;

    public long Used => Volatile.Read(ref _used);

    /// <summary>
    /// Succeeds while any capacity is left, so that small reservations cannot starve a large one. The capacity is
    /// exceeded by at most one reservation.
    /// </summary>
    public bool TryReserve(long bytes)
    {
        if (Interlocked.Add(ref _used, bytes) - bytes < capacity)
            return true;
        Release(bytes);
        return false;
    }

    /// <summary>Counts memory that cannot be refused.</summary>
    public void Reserve(long bytes) => Interlocked.Add(ref _used, bytes);

    public void Release(long bytes) => Interlocked.Add(ref _used, -bytes);
}
