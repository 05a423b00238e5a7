using Broker.Model;

namespace Broker.Storage;

/// <content>Creating, transferring and installing snapshots, see <see cref="LogBase"/>.</content>
internal sealed partial class PartitionLog
{
    /// <summary>
    /// Any thread. The first entry that can be sent to a follower. Earlier entries were deleted or compacted, so a
    /// follower that lacks any of them needs a snapshot.
    /// </summary>
    public LogIndex SendableIndex => Locked(static state => state.SendableIndex);

    /// <summary>Any thread. The offset of the entry at <see cref="SendableIndex"/>.</summary>
    public Offset SendableOffset => Locked(static state => state.SendableOffset);

    /// <summary>OWNER. Creates a snapshot from which another replica can catch up with this log.</summary>
    public LogBase BaseWith(LogCheckpoint checkpoint)
    {
        lock (_state.Gate)
        {
            LogIndex behind = _state.SendableIndex - 1;
            return new LogBase(
                behind, _state.TermOf(behind)!.Value, _state.SendableOffset,
                LogIndex.Max(_state.LogStartIndex, _state.FirstIndex),
                _state.LogStartOffset,
                checkpoint)
            {
                Segments = [.. _state.Segments.Where(segment => !segment.IsEmpty && segment.LastIndex <= behind)
                    .Select(BaseSegment.Of)],
                Epochs = behind < _state.FirstIndex
                    ? []
                    : [.. _state.Epochs.All.Where(epoch => epoch.FirstIndex <= behind)],
            };
        }
    }

    /// <summary>
    /// Any thread, may block. Reads part of a snapshot's segment from a position on: its header, or whole frames. Null
    /// if the segment is gone or unreadable.
    /// </summary>
    public ReadOnlyMemory<byte>? ReadPiece(BaseSegment segment, long position) => _pieces.Read(segment, position);

    /// <summary>DISK. Call before a snapshot's segments are fetched. False if the disk has no space for them.</summary>
    public bool TryBeginStaging(LogBase begin) => _staged.Begin(begin.Segments, SizeInBytes) <= MeasureRoomForStaging();

    /// <summary>DISK. The bytes that the segments of the last snapshot may take now.</summary>
    public long MeasureRoomForStaging() => _staged.MeasureRoom(IsCoordinator);

    /// <summary>DISK. Frees the space of a snapshot that does not fit, which other logs may need.</summary>
    public void UnstageAll() => _staged.DropAllBut([]);

    /// <summary>DISK. How many bytes of a snapshot's segment have been received.</summary>
    public long StagedBytes(BaseSegment segment) => _staged.LengthOf(segment);

    /// <summary>
    /// DISK. Appends a received piece to a snapshot's segment. False if the piece is corrupt or belongs to another
    /// segment; it then does not count as received.
    /// </summary>
    /// <exception cref="StorageException">The disk is full, or the write failed.</exception>
    public bool Stage(BaseSegment segment, long position, ReadOnlyMemory<byte> piece) =>
        _staged.TryAdd(segment, position, piece, IsCoordinator);

    /// <summary>DISK. Discards the received part of a snapshot's segment that cannot be completed.</summary>
    public void Unstage(BaseSegment segment) => _staged.Drop(segment);

    /// <summary>DISK. Takes the space for <see cref="BeginAnewFrom"/>, and leaves the log unchanged.</summary>
    public void PrepareSnapshot(LogBase begin) => _base.Prepare(begin);

    /// <summary>
    /// DISK. Stores a snapshot, which replaces the log when it is next opened. Durable on return. All its segments must
    /// be staged. The caller ensures that later appends to this log count towards no majority, and that the snapshot
    /// covers every entry for which this replica was counted.
    /// </summary>
    public void BeginAnewFrom(LogBase begin)
    {
        _staged.Complete(begin.Segments);
        _base.Write(begin);
    }
}
