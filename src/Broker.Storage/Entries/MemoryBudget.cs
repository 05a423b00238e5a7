namespace Broker.Storage;

/// <summary>Counts bytes in use against a capacity. Never blocks. Thread-safe.</summary>
internal sealed class MemoryBudget(long capacity)
{
    /// <summary>Memory pressure spares reservations of this size, such as for an acknowledgement.</summary>
    private const int SmallBytes = 16 << 10;

    private long _used;

    public long Capacity => capacity;

    /// <summary>The most by which memory pressure divides the capacity. By default the budget never shrinks.</summary>
    public int MaxDivisor { get; init; } = 1;

    /// <summary>The part of the capacity that may be used now. It can fall below <see cref="Used"/>.</summary>
    public long Limit => Pressure.Scale(capacity, MaxDivisor);

    public bool IsFull => Used >= Limit;

    public long Used => Volatile.Read(ref _used);

    internal HeapPressure Pressure { get; init; } = HeapPressure.OfProcess;

    /// <summary>
    /// Succeeds while any capacity is left, so that small reservations cannot starve a large one. The capacity is
    /// exceeded by at most one reservation.
    /// </summary>
    public bool TryReserve(long bytes)
    {
        if (Interlocked.Add(ref _used, bytes) - bytes < LimitFor(bytes))
            return true;
        Release(bytes);
        return false;
    }

    /// <summary>Counts memory that cannot be refused.</summary>
    public void Reserve(long bytes) => Interlocked.Add(ref _used, bytes);

    public void Release(long bytes) => Interlocked.Add(ref _used, -bytes);

    internal long LimitFor(long bytes) => bytes <= SmallBytes ? capacity : Limit;
}
