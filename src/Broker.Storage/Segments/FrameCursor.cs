using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Iterates over the frames of a segment file and verifies each: the checksum matches, index and offset are
/// consecutive, and the term does not decrease. It reads ahead in large pieces. The current entry is valid until the
/// next step, or as long as its buffer is retained.
/// </summary>
internal sealed class FrameCursor : IDisposable
{
    /// <summary>The read size for a long scan.</summary>
    public const int LongPiece = 1 << 20;

    /// <summary>The read size for a short search.</summary>
    public const int ShortPiece = 64 << 10;

    private readonly IFile? _file;
    private readonly long _end;
    private readonly int _pieceSize;
    private SharedBuffer? _piece;
    private long _pieceStart;
    private int _pieceLength;

    /// <param name="file">The segment.</param>
    /// <param name="at">The position, index and offset of the first frame to read.</param>
    /// <param name="end">The file position at which to stop.</param>
    /// <param name="piece">How much to read at once.</param>
    public FrameCursor(IFile file, in IndexRecord at, long end, int piece = LongPiece)
        : this(at, end) => (_file, _pieceSize) = (file, piece);

    /// <summary>Walks a buffer that holds the file's bytes from <paramref name="position"/> to the end.</summary>
    public FrameCursor(SharedBuffer bytes, long position, in IndexRecord at, long end)
        : this(at, end)
    {
        bytes.Retain();
        (_piece, _pieceStart, _pieceLength) = (bytes, position, (int)(end - position));
    }

    private FrameCursor(in IndexRecord at, long end)
    {
        _end = end;
        _pieceStart = at.Position;
        Position = at.Position;
        NextIndex = at.Index;
        NextOffset = at.Offset;
        LastTerm = at.Term;
        MaxTimestamp = at.MaxTimestampBefore;
    }

    /// <summary>Where the next frame begins.</summary>
    public long Position { get; private set; }

    public LogIndex NextIndex { get; private set; }

    public Offset NextOffset { get; private set; }

    public Term LastTerm { get; private set; }

    /// <summary>The highest timestamp so far, counted from the beginning of the segment.</summary>
    public long MaxTimestamp { get; private set; }

    /// <summary>The entry that the last step read.</summary>
    public LogEntry Entry { get; private set; }

    public long EntryPosition { get; private set; }

    public long EntryMaxTimestampBefore { get; private set; }

    /// <summary>The position, index and offset after that entry.</summary>
    public IndexRecord Here => new(NextIndex, NextOffset, LastTerm, Position, MaxTimestamp, LogIndex.Zero);

    /// <summary>What stopped the walk, or "" at a clean end.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>Reads the next frame. False at the end, or at an invalid frame (see <see cref="Problem"/>).</summary>
    public bool TryStep()
    {
        long left = _end - Position;
        if (left == 0)
            return false;
        if (left < EntryFrame.HeaderSize)
            return Stop($"{left} bytes are left over, too few for a frame");
        if (EntryFrame.TryReadLength(Ensure(EntryFrame.LengthSize), out int length) is not FrameStatus.Ok)
            return Stop("the frame's length is invalid");
        if (length > left)
            return Stop($"the frame declares {length} bytes, but only {left} remain");
        Ensure(length);
        int start = (int)(Position - _pieceStart);
        switch (EntryFrame.TryRead(_piece!, start, length, out LogEntry entry))
        {
            case FrameStatus.Ok:
                return Accept(entry);
            case FrameStatus.UnknownKind:
                throw new StorageException(
                    $"entry {NextIndex} at position {Position} has an unknown type: it was written by a newer broker; "
                    + "upgrade this one");
            default:
                return Stop("the frame's checksum does not match");
        }
    }

    public void Dispose() => _piece?.Release();

    private bool Accept(in LogEntry entry)
    {
        if (entry.Index != NextIndex)
            return Stop($"the frame has index {entry.Index} instead of {NextIndex}");
        if (entry.Offset != NextOffset)
            return Stop($"the frame is at offset {entry.Offset} instead of {NextOffset}");
        if (entry.Term < LastTerm)
            return Stop($"the frame's term {entry.Term} is lower than the term {LastTerm} before it");
        LogIndex last = entry.LastIndex;
        if (entry.OffsetSpan < 0 || last < entry.Index
            || (entry.Kind is not EntryKind.Hole && entry.Kind is EntryKind.Data != (entry.OffsetSpan > 0)))
        {
            return Stop($"a frame of kind {entry.Kind} cannot span {entry.OffsetSpan} offsets");
        }

        Entry = entry;
        EntryPosition = Position;
        EntryMaxTimestampBefore = MaxTimestamp;
        Position += entry.Length;
        NextIndex = last + 1;
        NextOffset = entry.NextOffset;
        LastTerm = entry.Term;
        MaxTimestamp = Math.Max(MaxTimestamp, entry.MaxTimestamp);
        return true;
    }

    private bool Stop(string problem)
    {
        Problem = problem;
        return false;
    }

    /// <summary>
    /// Buffers at least this many bytes from the position on. The caller has checked that they exist.
    /// </summary>
    private ReadOnlySpan<byte> Ensure(int length)
    {
        int start = (int)(Position - _pieceStart);
        if (_pieceLength - start < length)
        {
            // Rent a new buffer each time, because callers may have retained entries of the previous one.
            _piece?.Release();
            _piece = null; // If renting fails, Dispose must not release it again.
            int want = (int)Math.Min(Math.Max(_pieceSize, length), _end - Position);
            _piece = SharedBuffer.Rent(want);
            int read = _file!.Read(_piece.Span, Position);
            _piece.Span[read..want].Clear();
            _pieceStart = Position;
            _pieceLength = want;
            start = 0;
        }

        return _piece!.Span.Slice(start, length);
    }
}
