using Broker.Model;

namespace Broker.Storage;

/// <content>What callers need to decide when a flush or a compaction is due.</content>
internal sealed partial class PartitionLog
{
    /// <summary>DISK. The options of the last round of writes.</summary>
    public LogOptions WriteOptions => _writer.Options;

    /// <summary>DISK. The offset after the last record that was written to a file.</summary>
    public Offset WrittenOffset => _state.Active?.NextOffset ?? Offset.Zero;

    /// <summary>
    /// Any thread. The size of the active segment if <see cref="SealActiveSegment"/> could free space, otherwise 0. A
    /// coordinator's log keeps getting records on a full disk, and rolls by itself below this size.
    /// </summary>
    public long SealableBytes
    {
        get
        {
            long least = IsCoordinator ? _resources.Reserve.CoordinatorSegmentBytes : 2 * SpaceCheck.NewSegmentBytes;
            lock (_state.Gate)
                return _state.Active is { IsEmpty: false } active && active.Length > least ? active.Length : 0;
        }
    }

    /// <summary>Any thread. Whether a closed segment up to this index is not yet covered by a checkpoint.</summary>
    public bool HasUncoveredSegment(LogIndex committed)
    {
        lock (_state.Gate)
            return _state.Segments.SkipLast(1).Any(one => one.LastIndex > CoveredIndex && one.LastIndex <= committed);
    }

    /// <summary>Any thread. Whether uncompacted records are in a segment begun before this Unix time in ms.</summary>
    /// <param name="active">True to ask about the active segment, false about the closed ones.</param>
    public bool HasDirtyRecordsSince(long time, bool active)
    {
        lock (_state.Gate)
        {
            LogIndex mapped = MappedTo();
            return (active ? _state.Segments.TakeLast(1) : _state.Segments.SkipLast(1)).Any(segment =>
                segment.LastIndex > mapped && segment.NextOffset > segment.FirstOffset
                && segment.Header.CreatedAt < time);
        }
    }
}
