namespace Broker.Storage;

/// <summary>
/// A pooled, reference-counted block of memory. Renting it takes the first reference, and code that keeps it beyond the
/// call that passed it must retain it. The last release returns the bytes to the pool. Only the bytes are reused, never
/// this object, so an extra release always throws, and a missed one costs only a garbage collection. Thread-safe,
/// except for the bytes themselves.
/// </summary>
public sealed class SharedBuffer
{
    private readonly int _length;
    private readonly int _start;
    private PageSlab? _slab;
    private byte[] _bytes;
    private int _holders = 1;

    private SharedBuffer(byte[] bytes, int length)
    {
        _bytes = bytes;
        _length = length;
        Capacity = bytes.Length;
    }

    internal SharedBuffer(PageSlab slab, byte[] bytes, int start, int length, int capacity) =>
        (_slab, _bytes, _start, _length, Capacity) = (slab, bytes, start, length, capacity);

    /// <summary>The bytes; contents are arbitrary after renting.</summary>
    public Memory<byte> Memory => Bytes.AsMemory(_start, _length);

    public Span<byte> Span => Bytes.AsSpan(_start, _length);

    /// <summary>The requested length in bytes.</summary>
    public int Length => _length;

    /// <summary>The bytes that the buffer occupies, which may exceed <see cref="Length"/>.</summary>
    public int Capacity { get; }

    private byte[] Bytes => Volatile.Read(ref _holders) > 0
        ? _bytes
        : throw new ObjectDisposedException(nameof(SharedBuffer), "the buffer was used after its last release");

    public static SharedBuffer Rent(int length)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(length);
        return new SharedBuffer(BufferPool.Take(length), length);
    }

    /// <summary>Shares an array that must stay out of the pool: the caller never releases its own hold.</summary>
    public static SharedBuffer Wrap(byte[] bytes) => new(bytes, bytes.Length);

    /// <summary>
    /// The buffer in which these bytes lie, if it is pinned and may be spliced to a socket. The caller must hold it.
    /// </summary>
    public static SharedBuffer? FindSpliceable(ArraySegment<byte> bytes) => PageSlab.OwnerOf(bytes);

    /// <summary>Sets how many bytes of unused buffers the process keeps for reuse.</summary>
    public static void LimitPool(long bytes) => BufferPool.MaxKeptBytes = bytes;

    /// <summary>
    /// Makes <see cref="Capacity"/> depend on the requested length alone, not on what the process has pooled. Caches
    /// and budgets count capacity, so a simulation needs this to be reproducible.
    /// </summary>
    public static void UseExactSizeClasses() => BufferPool.UsesExactClasses = true;

    /// <summary>Drops the pooled buffers that were not needed since the previous call.</summary>
    public static void TrimPool() => BufferPool.Trim();

    /// <summary>Trims the pool every few seconds from now on. The process has one such timer.</summary>
    public static void TrimPoolPeriodically(TimeProvider time) => BufferPool.TrimPeriodically(time);

    public void Retain()
    {
        if (Interlocked.Increment(ref _holders) <= 1)
        {
            Interlocked.Decrement(ref _holders);
            throw new ObjectDisposedException(nameof(SharedBuffer), "the buffer was retained after its last release");
        }
    }

    /// <summary>
    /// Retains a buffer from <see cref="FindSpliceable"/> whose pages the kernel references. They keep their contents
    /// even after the last release.
    /// </summary>
    public void RetainSpliced()
    {
        Retain();
        _slab!.MarkSpliced(_start, Capacity);
    }

    public void Release()
    {
        int left = Interlocked.Decrement(ref _holders);
        if (left == 0)
        {
            if (_slab is null)
                BufferPool.Give(_bytes);
            else
                _slab.Return(_start, Capacity);

            // A stale reference, such as an idle connection's last request, must not keep the array alive.
            (_bytes, _slab) = ([], null);
        }
        else if (left < 0)
        {
            Interlocked.Increment(ref _holders);
            throw new ObjectDisposedException(nameof(SharedBuffer), "the buffer was released too many times");
        }
    }
}
