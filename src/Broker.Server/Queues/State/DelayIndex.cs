namespace Broker.Server.Queues.State;

/// <summary>
/// Remembers when to reread the parts of the log that hold delayed records. It keeps one entry per block (a batch, or
/// several small ones), not per record: the exact times stay in the record headers.
/// </summary>
/// <param name="isTracked">Whether every offset of a range is locked or in the ledger, so a block may span it.</param>
internal sealed class DelayIndex(Func<long, long, bool> isTracked)
{
    public const int MaxRereadIntervalMs = 1_000;

    private const int BlockBytes = 16 << 10;
    private const int RereadBytesPerMs = 1 << 10;

    private readonly PriorityQueue<Block, (long Due, long First)> _blocks = new();

    // The newest block stays outside the heap while it can grow.
    private Block? _open;
    private long _openDue;
    private long _openBatch;
    private long _openBytes;

    public int Count => _blocks.Count;

    public long NextDue => Math.Min(
        _open is null ? long.MaxValue : _openDue, _blocks.TryPeek(out _, out var next) ? next.Due : long.MaxValue);

    /// <summary>The records in blocks that are not completely due.</summary>
    public long DelayedAt(long now) => _blocks.UnorderedItems.Select(item => item.Element)
        .Append(_open ?? default).Where(block => block.LatestDue > now).Sum(block => block.Records);

    public void Add(long first, long end, long due, in BatchExtent batch, long now)
    {
        long bytes = _openBytes + (batch.First == _openBatch ? 0 : batch.Bytes);
        if (_open is not { } block || first < block.End || (batch.First != _openBatch && bytes > BlockBytes)
            || !isTracked(block.End, first))
        {
            Seal();
            (block, bytes, _openDue) = (new Block(first, end, 0, due), batch.Bytes, long.MaxValue);
        }

        // Without a minimum interval, a large batch of distinct times would be read once for each record.
        long reread = now + Math.Min(bytes / RereadBytesPerMs, MaxRereadIntervalMs);
        _open = new Block(block.First, end, block.Records + end - first, Math.Max(block.LatestDue, due));
        (_openDue, _openBatch, _openBytes) = (Math.Min(_openDue, Math.Max(due, reread)), batch.First, bytes);
    }

    public bool TryTakeDue(long now, out long first, out long end)
    {
        if (_openDue <= now)
            Seal();
        bool isDue = NextDue <= now;
        (first, end, _, _) = isDue ? _blocks.Dequeue() : default;
        if (isDue && _blocks.Count == 0)
            _blocks.TrimExcess();
        return isDue;
    }

    public void Clear()
    {
        _blocks.Clear();
        _open = null;
    }

    private void Seal()
    {
        if (_open is { } block)
            _blocks.Enqueue(block, (_openDue, block.First));
        _open = null;
    }

    private readonly record struct Block(long First, long End, long Records, long LatestDue);
}
