namespace Broker.Storage;

/// <summary>
/// Keeps a small heap away from its limit. Left alone, the collector lets discarded buffers fill the whole heap, which
/// leaves a small container no memory for the runtime and the sockets. Process-wide and thread-safe.
/// </summary>
internal static class HeapGuard
{
    /// <summary>A larger heap has headroom enough, and a blocking collection of it could take too long.</summary>
    private const long MaxGuardedBytes = 1L << 30;

    /// <summary>Only a full collection frees an array of this size.</summary>
    private const int LargeObjectBytes = 85_000;

    private static long _allocated;

    /// <summary>The limit of the managed heap in bytes. The guard does nothing until it is set.</summary>
    public static long Limit { get; set; } = long.MaxValue;

    /// <summary>The bytes that survived the last full collection; 0 before the first.</summary>
    public static long LiveBytes
    {
        get
        {
            GCMemoryInfo blocking = GC.GetGCMemoryInfo(GCKind.FullBlocking);
            GCMemoryInfo background = GC.GetGCMemoryInfo(GCKind.Background);
            return (blocking.Index > background.Index ? blocking : background).PromotedBytes;
        }
    }

    /// <summary>Whether a third of the heap would stay free after allocating a buffer of this size.</summary>
    public static bool HasHeadroom(int bytes)
    {
        long limit = Limit;
        if (limit > MaxGuardedBytes || bytes < limit / 12 || Fits(bytes, limit / 3 * 2))
            return true;
        Collect();
        return Fits(bytes, limit / 3 * 2);
    }

    /// <summary>An uninitialized array for a payload whose size a client chooses.</summary>
    public static byte[] Allocate(int bytes) => Allocate(bytes, isLongLived: bytes >= LargeObjectBytes);

    /// <param name="isLongLived">Whether only a full collection will free the array.</param>
    internal static byte[] Allocate(int bytes, bool isLongLived)
    {
        if (isLongLived)
            BeforeAllocation(bytes);
        try
        {
            return GC.AllocateUninitializedArray<byte>(bytes);
        }
        catch (OutOfMemoryException) when (Limit <= MaxGuardedBytes)
        {
            // The runtime gives up while gaps between objects still take a sixth of a small heap.
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            HeapPressure.OfProcess.Raise(LiveBytes);
            return GC.AllocateUninitializedArray<byte>(bytes);
        }
    }

    internal static void BeforeAllocation(int bytes)
    {
        long limit = Limit;
        if (limit > MaxGuardedBytes || Interlocked.Add(ref _allocated, bytes) < limit / 12)
            return;
        if (Interlocked.Exchange(ref _allocated, 0) >= limit / 12 && !Fits(bytes, limit / 2))
            Collect();
    }

    // A burst can fill a small heap between two samples.
    private static void Collect()
    {
        GC.Collect();
        HeapPressure.OfProcess.Raise(LiveBytes);
    }

    private static bool Fits(int bytes, long limit) => GC.GetTotalMemory(forceFullCollection: false) + bytes <= limit;
}
