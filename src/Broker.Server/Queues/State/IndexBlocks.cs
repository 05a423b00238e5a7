using static Broker.Server.Queues.State.IndexBlock;

namespace Broker.Server.Queues.State;

/// <summary>
/// The blocks of a <see cref="BacklogIndex"/>, in offset order. Of those with groups, only the ones that were opened
/// last stay unpacked. Not thread-safe.
/// </summary>
internal sealed class IndexBlocks
{
    public const int MinUnpacked = 4;

    private readonly List<IndexBlock> _blocks = [];

    // May include removed blocks.
    private readonly Queue<IndexBlock> _unpacked = new();
    private int _lastPosition;

    public int Count => _blocks.Count;

    /// <summary>The size in the units of <see cref="ShareBudget"/>.</summary>
    public int Entries { get; private set; }

    public int MaxUnpacked
    {
        get;
        set
        {
            field = Math.Max(MinUnpacked, value);
            PackOldest();
        }
    } = int.MaxValue;

    /// <summary>The block may be packed.</summary>
    public IndexBlock this[int position] => _blocks[position];

    /// <summary>Unpacks a block. That may pack another, so a caller must keep no column across two calls.</summary>
    public IndexBlock Open(IndexBlock block)
    {
        if (!block.IsPacked)
            return block;
        Entries -= block.Entries;
        block.Unpack();
        Entries += block.Entries;
        Track(block);
        return block;
    }

    /// <summary>The open block that has an offset.</summary>
    public IndexBlock? Find(long offset) => Next(offset) is { } block && block.First <= offset ? Open(block) : null;

    /// <summary>The first block that ends after an offset. It may be packed.</summary>
    public IndexBlock? Next(long offset) => PositionOf(offset) is var at && at < _blocks.Count ? _blocks[at] : null;

    /// <summary>The open block for an offset that is after all indexed ones.</summary>
    public IndexBlock Append(long offset)
    {
        if (_blocks is [.., var last] && offset < last.End)
            return Open(last);
        _blocks.Add(new IndexBlock(offset - (offset % Size)));
        Entries += _blocks[^1].Entries;
        return _blocks[^1];
    }

    /// <summary>Gives an open block the columns that it lacks. New marks are cleared.</summary>
    public void AddColumns(IndexBlock block, bool marks, bool successors, bool correlations)
    {
        Entries -= block.Entries;
        block.Marks ??= marks ? new byte[Size] : null;
        block.Correlations ??= correlations ? new uint[Size] : null;
        bool isTracked = block.Successors is not null;
        block.Successors ??= successors ? new long[Size] : null;
        Entries += block.Entries;
        if (successors && !isTracked)
            Track(block);
    }

    public void SetHighPriority(IndexBlock block, long offset, int priority)
    {
        Entries -= block.Entries;
        (block.HighPriorities ??= new byte[Size])[offset % Size] = (byte)priority;
        Entries += block.Entries;
    }

    public void Remove(IndexBlock block)
    {
        _blocks.RemoveAt(PositionOf(block.First));
        Entries -= block.Entries;
        (block.Marks, block.Successors, block.Correlations) = (null, null, null);
        while (_unpacked.TryPeek(out IndexBlock? oldest) && oldest.Successors is null)
            _unpacked.Dequeue();
        if (_blocks.Count < _blocks.Capacity / 4 && _blocks.Capacity > 64)
        {
            _blocks.Capacity /= 2;
            _unpacked.TrimExcess();
        }
    }

    /// <summary>The position of the first block that ends after an offset.</summary>
    public int PositionOf(long offset)
    {
        // Blocks are usually consecutive.
        long guess = _lastPosition < _blocks.Count
            ? _lastPosition + (offset / Size) - (_blocks[_lastPosition].First / Size)
            : -1;
        if (guess >= 0 && guess < _blocks.Count && _blocks[(int)guess].First == offset - (offset % Size))
            return (int)guess;

        int low = 0;
        for (int high = _blocks.Count; low < high;)
        {
            int middle = (low + high) / 2;
            (low, high) = _blocks[middle].End > offset ? (low, middle) : (middle + 1, high);
        }

        return _lastPosition = low;
    }

    private void Track(IndexBlock block)
    {
        _unpacked.Enqueue(block);
        PackOldest();
    }

    private void PackOldest()
    {
        while (_unpacked.Count > MaxUnpacked)
        {
            if (_unpacked.Dequeue() is not { Successors: not null } block)
                continue;
            Entries -= block.Entries;
            block.Pack();
            Entries += block.Entries;
        }
    }
}
