using System.Numerics;

namespace Broker.Storage;

/// <summary>
/// Arrays by size class, four classes to an octave, so that a new one wastes a fifth at most. Where a class has
/// none left, one of up to twice the size does: what peers send together is of ever changing sizes. The pool keeps a
/// bounded number of bytes; what comes back beyond that is discarded.
/// </summary>
internal static class BufferPool
{
    private const int SmallestBits = 8;
    private const int ClassesToAnOctave = 4;
    private const int LargestPooled = 32 << 20;
    private static readonly Shelf[] Shelves = CreateShelves();
    private static readonly TimeSpan TrimInterval = TimeSpan.FromSeconds(5);
    private static long _kept;
    private static ITimer? _trimTimer;

    public static long MaxKeptBytes { get; set; } = 256L << 20;

    public static bool UsesExactClasses { get; set; }

    public static byte[] Take(int length)
    {
        if (length > LargestPooled)
            return Allocate(length);
        int smallest = ClassOf(length);
        int largest = UsesExactClasses ? smallest : Math.Min(smallest + ClassesToAnOctave, Shelves.Length - 1);
        for (int i = smallest; i <= largest; i++)
        {
            if (Shelves[i].Kept.TryTake() is not { } bytes)
                continue;
            Interlocked.Add(ref _kept, -bytes.Length);
            return bytes;
        }

        return Allocate(Shelves[smallest].Size);
    }

    public static void Give(byte[] bytes)
    {
        if (Interlocked.Add(ref _kept, bytes.Length) <= MaxKeptBytes && bytes.Length <= LargestPooled)
            Shelves[ClassOf(bytes.Length)].Kept.TryAdd(bytes);
        else
            Discard(bytes);
    }

    public static void Trim()
    {
        foreach (Shelf shelf in Shelves)
            shelf.Kept.Trim(Discard);
    }

    public static void TrimPeriodically(TimeProvider time)
    {
        // The timer outlives its caller, and must not keep that caller's async locals alive.
        using AsyncFlowControl flow = ExecutionContext.SuppressFlow();
        ITimer timer = time.CreateTimer(static _ => Trim(), null, TrimInterval, TrimInterval);
        Interlocked.Exchange(ref _trimTimer, timer)?.Dispose();
    }

    private static void Discard(byte[] bytes)
    {
        Interlocked.Add(ref _kept, -bytes.Length);
        ResidentPages.Release(bytes);
    }

    // Not pinned: the pinned heap is never compacted, and its fragmentation counts against the heap limit.
    private static byte[] Allocate(int length)
    {
        HeapGuard.BeforeAllocation(length);
        return GC.AllocateUninitializedArray<byte>(length);
    }

    private static int ClassOf(int length)
    {
        if (length <= 1 << SmallestBits)
            return 0;
        int bits = BitOperations.Log2((uint)(length - 1));
        int quarter = (length - 1 - (1 << bits)) >> (bits - 2);
        return ((bits - SmallestBits) * ClassesToAnOctave) + quarter + 1;
    }

    private static Shelf[] CreateShelves()
    {
        List<Shelf> shelves = [new Shelf(1 << SmallestBits)];
        for (int bits = SmallestBits; 1 << bits < LargestPooled; bits++)
        {
            for (int quarter = 1; quarter <= ClassesToAnOctave; quarter++)
                shelves.Add(new Shelf((1 << bits) + (quarter << (bits - 2))));
        }

        return [.. shelves];
    }

    private sealed record Shelf(int Size)
    {
        public StripedPool<byte[]> Kept { get; } = new(int.MaxValue);
    }
}
