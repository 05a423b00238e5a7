namespace Broker.Storage;

/// <summary>
/// A pooled block of memory with a count of its holders. Whoever rents it holds it; whoever keeps it longer
/// than the call that handed it over retains it. The bytes go back to the pool when the last holder releases. This
/// object is never reused, only its bytes are: so a release too many is always noticed and throws, and a forgotten one
/// costs only a garbage collection. Thread-safe, but for the bytes themselves.
/// </summary>
public sealed class SharedBuffer
{
    private readonly int _length;
    private byte[] _bytes;
    private int _holders = 1;

    private SharedBuffer(byte[] bytes, int length)
    {
        _bytes = bytes;
        _length = length;
        Capacity = bytes.Length;
    }

    /// <summary>The bytes; contents are arbitrary after renting.</summary>
    public Memory<byte> Memory => Bytes.AsMemory(0, _length);

    public Span<byte> Span => Bytes.AsSpan(0, _length);

    /// <summary>The length that was asked for.</summary>
    public int Length => _length;

    /// <summary>What it really occupies.</summary>
    public int Capacity { get; }

    private byte[] Bytes => Volatile.Read(ref _holders) > 0
        ? _bytes
        : throw new ObjectDisposedException(nameof(SharedBuffer), "the buffer was used after its last release");

    public static SharedBuffer Rent(int length)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(length);
        return new SharedBuffer(BufferPool.Take(length), length);
    }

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

    public void Release()
    {
        int left = Interlocked.Decrement(ref _holders);
        if (left == 0)
        {
            BufferPool.Give(_bytes);

            // A stale reference, such as an idle connection's last request, must not keep the array alive.
            _bytes = [];
        }
        else if (left < 0)
        {
            Interlocked.Increment(ref _holders);
            throw new ObjectDisposedException(nameof(SharedBuffer), "the buffer was released too many times");
        }
    }
}
