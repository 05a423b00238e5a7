using System.Buffers;
using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// Reads compacted segments for replicas that install a snapshot. It verifies every frame, so that corruption is
/// reported like any other and never copied to a peer.
/// </summary>
internal sealed class SegmentPieces(LogFiles files, LogState state, Action<LogDamage> damaged)
{
    /// <summary>
    /// The size of a piece, rounded up to a frame. Small, so that heartbeats on the connection get through.
    /// </summary>
    private const int PieceBytes = 256 << 10;

    public ReadOnlyMemory<byte>? Read(BaseSegment wanted, long position)
    {
        if (Find(wanted) is not { } segment)
            return null;
        if (position < segment.Header.Size)
            return segment.Header.ToBytes().AsMemory((int)position);

        SegmentIndex index = files.LoadIndex(segment);
        using IFile? file = files.OpenApart(segment.Path);
        if (file is null)
            return null;
        int floor = index.FloorByPosition(position);
        using var cursor = new FrameCursor(
            file, floor >= 0 ? index[floor] : segment.Beginning, segment.Length, FrameCursor.ShortPiece);
        while (cursor.Position < position && cursor.TryStep())
        {
        }

        // The position is inside a frame, so the requester's partial copy cannot be continued.
        if (cursor.Position > position)
            return null;

        var piece = new ArrayBufferWriter<byte>(PieceBytes);
        while (cursor.Position >= position && piece.WrittenCount < PieceBytes && cursor.TryStep())
            piece.Write(cursor.Entry.Frame.Span);
        if (cursor.Problem.Length == 0)
            return piece.WrittenMemory;

        // A segment that was deleted meanwhile is not corrupt.
        if (Find(wanted) is not null)
            damaged(new LogDamage(cursor.NextIndex, segment.Path, cursor.Position, cursor.Problem));
        return null;
    }

    private Segment? Find(BaseSegment wanted)
    {
        Segment? found;
        lock (state.Gate)
        {
            found = state.IsClosed || state.Damage is not null
                ? null
                : Array.Find(state.Segments, segment => segment.FirstIndex == wanted.FirstIndex);
        }

        return found is not null && BaseSegment.Of(found) == wanted ? found : null;
    }
}
