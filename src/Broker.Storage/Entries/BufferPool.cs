using System.Numerics;

namespace Broker.Storage;

/// <summary>
/// Pools arrays by size class, with four classes per power of two, so that a new array wastes at most a fifth. If a
/// class is empty, an array of up to twice the size is used, because the sizes of peer messages vary constantly. The
/// pool keeps a bounded number of bytes, and discards arrays that are returned beyond that.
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
        long limit = HeapPressure.OfProcess.Scale(MaxKeptBytes);
        if (Interlocked.Add(ref _kept, bytes.Length) <= limit && bytes.Length <= LargestPooled)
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
    private static byte[] Allocate(int length) => HeapGuard.Allocate(length, isLongLived: true);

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
