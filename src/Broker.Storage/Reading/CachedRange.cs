using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Consecutive frames of one segment that are read and verified once, for all consumers. The mutable properties are
/// set by the <see cref="ReadAheadCache"/>.
/// </summary>
/// <param name="truncations">The log's count when the range was planned. The range is valid for no other.</param>
internal sealed class CachedRange(RangeLoader log, Segment segment, IndexRecord start, IndexRecord end, int truncations)
{
    /// <summary>Where a search for an offset starts, in ascending order. Complete before the buffer is set.</summary>
    private readonly List<(Offset Offset, int At)> _marks = [];

    private int _endAt;

    /// <summary>Held while the range is read from the file, so that other consumers can wait for it.</summary>
    public Lock Loading { get; } = new();

    public RangeLoader Log => log;

    public Segment Segment => segment;

    public IndexRecord Start => start;

    public IndexRecord End => end;

    public int Truncations => truncations;

    public int Length => (int)(end.Position - start.Position);

    /// <summary>Null before the range is loaded and after it is removed.</summary>
    public SharedBuffer? Buffer { get; set; }

    /// <summary>Its place in the cache.</summary>
    public int Slot { get; set; }

    public bool IsRemoved { get; set; }

    /// <summary>The bytes that count against the cache's budget.</summary>
    public long Charge { get; set; }

    public long LastUsed { get; set; }

    /// <summary>Whether a consumer has read to the end, so that the range is kept only for slower ones.</summary>
    public bool IsPassed { get; set; }

    /// <summary>About how many bytes the nearest consumer has to read before it reaches the range.</summary>
    public long Distance { get; set; }

    public bool Contains(Offset offset) => start.Offset <= offset && offset < end.Offset;

    /// <summary>Estimates the size of a number of offsets from their density in this range.</summary>
    public long BytesOf(long offsets) => (long)((double)offsets * Length / (end.Offset - start.Offset));

    /// <summary>Verifies every frame.</summary>
    /// <param name="buffer">The file's bytes from <paramref name="position"/> to at least the range's end.</param>
    public bool TryVerify(SharedBuffer buffer, long position)
    {
        using var cursor = new FrameCursor(buffer, position, start, end.Position);
        while (cursor.TryStep())
        {
            if (_marks.Count == 0 || cursor.Entry.Start - _marks[^1].At >= SegmentIndex.Spacing)
                _marks.Add((cursor.Entry.Offset, cursor.Entry.Start));
        }

        _endAt = (int)(end.Position - position);
        return cursor.Problem.Length == 0 && cursor.NextOffset == end.Offset;
    }

    /// <summary>Continues a read until it is full or the range ends. The caller holds the verified buffer.</summary>
    public void Read(SharedBuffer buffer, ReadRequest request, LogSlices into)
    {
        int mark = 0;
        while (mark + 1 < _marks.Count && _marks[mark + 1].Offset <= request.NextOffset)
            mark++;
        ReadOnlySpan<byte> bytes = buffer.Span;
        for (int at = _marks[mark].At; at < _endAt;)
        {
            EntryFrame.TryReadLength(bytes[at..], out int length);
            LogEntry entry = EntryFrame.View(buffer, at, bytes.Slice(at, length));
            if (!request.IsBefore(entry) && !request.TryTake(entry, into))
                return;
            at += length;
        }
    }
}
