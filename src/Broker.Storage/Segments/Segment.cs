using System.Globalization;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// One file of a log and its sparse index. Its mutable state is guarded by the log's gate, and only the disk loop
/// changes it.
/// </summary>
internal sealed class Segment
{
    public const string LogSuffix = ".log";
    public const string IndexSuffix = ".index";

    private const int GenerationDigits = 10;

    public Segment(string directory, SegmentHeader header)
    {
        Header = header;
        Path = System.IO.Path.Combine(directory, NameOf(header.FirstIndex, header.Generation) + LogSuffix);
        LastIndex = header.FirstIndex - 1;
        NextOffset = header.FirstOffset;
        Length = header.Size;
    }

    public string Path { get; }

    public string IndexPath => System.IO.Path.ChangeExtension(Path, IndexSuffix);

    /// <summary>It changes only if a compacted segment is truncated, or the segment before is split.</summary>
    public SegmentHeader Header { get; set; }

    public LogIndex FirstIndex => Header.FirstIndex;

    public Offset FirstOffset => Header.FirstOffset;

    /// <summary>The last entry that is written; the one before the first if there is none.</summary>
    public LogIndex LastIndex { get; set; }

    public Offset NextOffset { get; set; }

    /// <summary>Where the last frame ends.</summary>
    public long Length { get; set; }

    public long MaxTimestamp { get; set; } = -1;

    public SegmentTimes Times { get; } = new();

    /// <summary>A closed segment's is loaded on demand, and <see cref="IndexBudget"/> unloads it.</summary>
    public SegmentIndex? Index { get; set; }

    /// <summary>
    /// A log start within this segment, and the position of the index point before it, for when the index is unloaded.
    /// Any thread may set it under the log's gate.
    /// </summary>
    public (Offset Offset, long Position) KnownStart { get; set; }

    /// <summary>The last points of the index that recovery left for the writer to store.</summary>
    public int UnstoredPoints { get; set; }

    public bool IsEmpty => LastIndex < FirstIndex;

    /// <summary>The point at the first frame, which every index begins with.</summary>
    public IndexRecord Beginning => new(FirstIndex, FirstOffset, Header.PreviousTerm, Header.Size, -1, LogIndex.Zero);

    /// <summary>The point after the last frame.</summary>
    public IndexRecord End => new(LastIndex + 1, NextOffset, Term.Zero, Length, MaxTimestamp, LogIndex.Zero);

    /// <summary>The nearest position at or before an offset that is known without reading a file.</summary>
    public long PositionBefore(Offset offset)
    {
        if (FirstOffset > offset)
            return 0;
        if (Index is not { } index)
            return KnownStart.Offset > offset ? 0 : KnownStart.Position;
        return index.FloorByOffset(offset) is >= 0 and int floor ? index[floor].Position : 0;
    }

    /// <summary>The segment that this file becomes when it is truncated at a point of its index.</summary>
    public Segment HeadBefore(SegmentIndex index, int point)
    {
        var head = new Segment(System.IO.Path.GetDirectoryName(Path)!, Header) { Index = new SegmentIndex() };
        for (int at = 0; at < point; at++)
            head.Index.Add(index[at]);
        head.Times.Merge(Times);
        head.MoveEndTo(index[point]);
        head.RestateEnd();
        return head;
    }

    public void MoveEndTo(in IndexRecord end)
    {
        LastIndex = end.Index - 1;
        NextOffset = end.Offset;
        Length = end.Position;
        MaxTimestamp = end.MaxTimestampBefore;
    }

    /// <summary>
    /// Updates a compacted segment's header if its end has moved, as after a truncation. If it returns true, the caller
    /// must write the header before it creates the next segment.
    /// </summary>
    public bool RestateEnd()
    {
        if (Header.Cleaned is not { } stated || (stated.LastIndex == LastIndex && stated.Length == Length))
            return false;
        Header = Header with
        {
            Cleaned = stated with
            {
                LastIndex = LastIndex,
                NextOffset = NextOffset,
                Length = Length,
                MaxTimestamp = MaxTimestamp,
            },
        };
        return true;
    }

    public static bool TryParseName(string name, out LogIndex firstIndex) =>
        TryParseName(name, out firstIndex, out _);

    public static bool TryParseName(string name, out LogIndex firstIndex, out int generation)
    {
        (firstIndex, generation) = (default, 0);
        if (!name.EndsWith(LogSuffix, StringComparison.Ordinal))
            return false;
        ReadOnlySpan<char> stem = name.AsSpan(0, name.Length - LogSuffix.Length);
        bool isCleaned = stem.Length == 20 + 1 + GenerationDigits && stem[20] == '-';
        if ((stem.Length != 20 && !isCleaned)
            || !long.TryParse(stem[..20], NumberStyles.None, CultureInfo.InvariantCulture, out long first)
            || (isCleaned && !int.TryParse(
                stem[21..], NumberStyles.None, CultureInfo.InvariantCulture, out generation)))
        {
            return false;
        }

        firstIndex = new LogIndex(first);
        return true;
    }

    /// <summary>The file name without its suffix.</summary>
    public static string NameOf(LogIndex firstIndex, int generation) => generation == 0
        ? string.Create(CultureInfo.InvariantCulture, $"{firstIndex.Value:D20}")
        : string.Create(CultureInfo.InvariantCulture, $"{firstIndex.Value:D20}-{generation:D10}");
}
