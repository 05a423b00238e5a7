using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The result of a read: slices of shared buffers, which it retains until it is cleared. Reusable, by one caller at a
/// time. Slices that are adjacent in a buffer are merged.
/// </summary>
internal sealed class LogSlices : IDisposable
{
    private const int MaxRetainedPieces = 64;

    private readonly List<LogEntry> _frames = [];
    private List<ReadOnlyMemory<byte>> _pieces = [];
    private List<SharedBuffer> _held = [];
    private int _lastStart;
    private int _lastEnd;
    private long _reserved;

    /// <summary>If set, a read of batches charges each buffer it holds, and stops when the budget is used up.</summary>
    public MemoryBudget? Budget { get; init; }

    /// <summary>
    /// Distinguishes this consumer from others at the same offsets, and is cancelled when it leaves. Optional.
    /// </summary>
    public CancellationToken Connection { get; set; }

    /// <summary>Whether the read stopped because <see cref="Budget"/> was used up.</summary>
    public bool IsThrottled { get; private set; }

    /// <summary>Set if the reader is catching up. The caller should run it on a thread that may block.</summary>
    public ReadAhead? ReadAhead { get; internal set; }

    public IReadOnlyList<ReadOnlyMemory<byte>> Pieces => _pieces;

    public long Bytes { get; private set; }

    /// <summary>The number of entries returned. A read of batches counts only data entries.</summary>
    public int Entries { get; private set; }

    /// <summary>The last entry that the read returned or skipped.</summary>
    public LogIndex LastIndex { get; private set; }

    /// <summary>The offset after that entry, where the next read continues.</summary>
    public Offset NextOffset { get; private set; }

    /// <summary>The offset of the first batch.</summary>
    public Offset FirstOffset { get; private set; }

    /// <summary>The offset after the last batch. Below <see cref="NextOffset"/> if a hole follows it.</summary>
    internal Offset BatchesEnd { get; private set; }

    /// <summary>The entries of a read of frames, in order.</summary>
    public IReadOnlyList<LogEntry> Frames => _frames;

    public void Clear()
    {
        _frames.Clear();
        foreach (SharedBuffer buffer in _held)
            buffer.Release();
        _held.Clear();
        _pieces.Clear();
        if (_reserved > 0)
        {
            Budget!.Release(_reserved);
            if (_pieces.Capacity > MaxRetainedPieces)
                _pieces.Capacity = _held.Capacity = 0;
        }

        (_reserved, IsThrottled, ReadAhead) = (0, false, null);
        Bytes = 0;
        Entries = 0;
        LastIndex = LogIndex.Zero;
        NextOffset = FirstOffset = BatchesEnd = Offset.Zero;
    }

    public void Dispose() => Clear();

    /// <summary>Moves a read of batches to slices with the same budget, replacing their contents.</summary>
    public void MoveTo(LogSlices other)
    {
        other.Clear();
        (other.IsThrottled, other.ReadAhead) = (IsThrottled, ReadAhead);
        other.SwapBatches(this);
        _reserved = 0;
        Clear();
    }

    /// <summary>Call before adding the entry. A slice keeps its whole buffer alive, so all of it is charged.</summary>
    internal bool TryReserve(in LogEntry entry)
    {
        if (Budget is null || (_held.Count > 0 && _held[^1] == entry.Buffer))
            return true;
        IsThrottled = !Budget.TryReserve(entry.Buffer.Capacity);
        if (!IsThrottled)
            _reserved += entry.Buffer.Capacity;
        return !IsThrottled;
    }

    /// <summary>Call before reading a file, whose buffer is charged only afterwards.</summary>
    internal bool ThrottleIfFull(long bytes) =>
        IsThrottled = Budget is { } budget && budget.Used >= budget.LimitFor(bytes);

    private void SwapBatches(LogSlices other)
    {
        (_pieces, other._pieces) = (other._pieces, _pieces);
        (_held, other._held) = (other._held, _held);
        (_reserved, Bytes, Entries, BatchesEnd) = (other._reserved, other.Bytes, other.Entries, other.BatchesEnd);
        (FirstOffset, NextOffset, LastIndex) = (other.FirstOffset, other.NextOffset, other.LastIndex);
    }

    /// <summary>Adds whole batches that are not from a log. It takes over the reference to their buffer.</summary>
    internal void AddBatches(ReadOnlyMemory<byte> batches, SharedBuffer? owner, Offset first, Offset next)
    {
        if (owner is not null)
        {
            _held.Add(owner);
            Budget?.Reserve(owner.Capacity);
            _reserved += Budget is null ? 0 : owner.Capacity;
        }

        (FirstOffset, NextOffset, BatchesEnd, _lastEnd) = (Bytes == 0 ? first : FirstOffset, next, next, -1);
        _pieces.Add(batches);
        Bytes += batches.Length;
    }

    internal void SkipTo(Offset next) => NextOffset = next;

    internal void AddFrame(in LogEntry entry)
    {
        Add(entry, entry.Start);
        _frames.Add(entry);
    }

    internal void AddPayload(in LogEntry entry) => Add(entry, entry.Start + EntryFrame.HeaderSize);

    internal void Skip(in LogEntry entry)
    {
        LastIndex = entry.LastIndex;
        NextOffset = entry.NextOffset;
    }

    private void Add(in LogEntry entry, int start)
    {
        int end = entry.Start + entry.Length;
        if (_held.Count == 0 || _held[^1] != entry.Buffer)
        {
            entry.Buffer.Retain();
            _held.Add(entry.Buffer);
            _lastEnd = -1;
        }

        if (_lastEnd == start)
        {
            _pieces[^1] = entry.Buffer.Memory[_lastStart..end];
        }
        else
        {
            _pieces.Add(entry.Buffer.Memory[start..end]);
            _lastStart = start;
        }

        _lastEnd = end;
        if (Entries == 0)
            FirstOffset = entry.Offset;
        BatchesEnd = entry.NextOffset;
        Entries++;
        Bytes += end - start;
        Skip(entry);
    }
}
