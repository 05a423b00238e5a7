using Broker.Model;

namespace Broker.Storage;

/// <content>How a replica comes to have what another one has: see <see cref="LogBase"/>.</content>
public sealed partial class PartitionLog
{
    /// <summary>
    /// Any thread. The first entry that can be sent to a follower. What lies before was deleted, or compaction has
    /// touched it: whoever lacks some of that gets a base.
    /// </summary>
    public LogIndex SendableIndex => Locked(static state => state.SendableIndex);

    /// <summary>Any thread. The offset at which it stands.</summary>
    public Offset SendableOffset => Locked(static state => state.SendableOffset);

    /// <summary>OWNER. A base for a replica that is to have what this log has.</summary>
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
    /// Any thread, may block. Some of a segment that a base names, from a position on: its header, or whole frames.
    /// Null if it is not here any more, or can't be read.
    /// </summary>
    public ReadOnlyMemory<byte>? ReadPiece(BaseSegment segment, long position) => _pieces.Read(segment, position);

    /// <summary>DISK. How much of a base's segment has come already.</summary>
    public long StagedBytes(BaseSegment segment) => _staged.LengthOf(segment);

    /// <summary>
    /// DISK. Puts a piece behind what has come. False: it is not whole, or not of that segment, and counts for nothing.
    /// </summary>
    /// <exception cref="StorageException">There is no room for it, or the disk refuses.</exception>
    public bool Stage(BaseSegment segment, long position, ReadOnlyMemory<byte> piece) =>
        _staged.TryAdd(segment, position, piece, IsCoordinator);

    /// <summary>DISK. What has come of a base's segment can't be completed.</summary>
    public void Unstage(BaseSegment segment) => _staged.Drop(segment);

    /// <summary>
    /// DISK. At its next opening the log is given up and begins with this, durably on return. Its segments have come.
    /// Whoever calls this has seen to it that nothing which the log takes from now on is counted on, and that all that
    /// it was ever counted for lies at or before the base.
    /// </summary>
    public void BeginAnewFrom(LogBase begin)
    {
        _staged.Complete(begin.Segments);
        _base.Write(begin);
    }
}
