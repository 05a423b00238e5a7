using Broker.Server.Partitions;
using Broker.Storage;

namespace Broker.Server.Queues;

/// <summary>A read of the log that several fetches use. Its creator holds the first reference.</summary>
internal sealed class SharedRead(LogSlices slices, long from, bool committedOnly)
{
    private int _references = 1;

    // By base offset, for the batches of which a fetch has taken a part.
    private Dictionary<long, int[]?>? _positions;

    // By base offset. Null for a batch that is too large or malformed.
    private Dictionary<long, DecompressedBatch?>? _decompressed;

    public LogSlices Slices => slices;

    /// <summary>Null until the log has been read.</summary>
    public FetchOutcome? Outcome { get; set; }

    /// <summary>A read starts with the whole batch that has its offset.</summary>
    private long First => slices.Bytes == 0 ? from : Math.Min(from, slices.FirstOffset.Value);

    public bool Covers(long offset, bool readCommitted) =>
        offset < slices.NextOffset.Value && First <= offset && readCommitted == committedOnly;

    /// <summary>
    /// The <see cref="StoredBatches.PositionsIn"/> a batch, from its second use on. One fetch at a time may call it.
    /// </summary>
    public int[]? PositionsIn(ReadOnlyMemory<byte> batch, long baseOffset) =>
        (_positions ??= []).TryAdd(baseOffset, null)
            ? null
            : _positions[baseOffset] ??= StoredBatches.PositionsIn(batch);

    /// <summary>Null unless an earlier fetch has decompressed the batch.</summary>
    public ReadOnlyMemory<byte>? FindDecompressed(long baseOffset) =>
        _decompressed?.GetValueOrDefault(baseOffset)?.Bytes;

    /// <summary>
    /// Decompresses a batch once for all fetches. Null if it does not fit in half of the spare memory, which leaves
    /// enough to keep this read. One fetch at a time may call it.
    /// </summary>
    public async ValueTask<ReadOnlyMemory<byte>?> DecompressAsync(
        ReadOnlyMemory<byte> batch, long baseOffset, long spareBytes, QueueResources resources)
    {
        int maxBytes = (int)Math.Min(spareBytes / 2, resources.Limits.DecompressionBytes);
        if (maxBytes > batch.Length && !(_decompressed ??= []).ContainsKey(baseOffset))
            _decompressed[baseOffset] = await DecompressedBatch.CreateAsync(batch, maxBytes, slices.Budget!, resources);
        return FindDecompressed(baseOffset);
    }

    public SharedRead Retain()
    {
        Interlocked.Increment(ref _references);
        return this;
    }

    public void Release()
    {
        if (Interlocked.Decrement(ref _references) != 0)
            return;
        slices.Dispose();
        if (_decompressed is null)
            return;
        foreach (DecompressedBatch? batch in _decompressed.Values)
            batch?.Dispose();
    }
}
