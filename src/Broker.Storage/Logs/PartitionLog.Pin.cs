using Broker.Model;

namespace Broker.Storage;

/// <content>Keeps entries that a backup is reading.</content>
internal sealed partial class PartitionLog
{
    private const int PinnedShareOfFreeSpace = 4;

    private long _keptFrom = -1;

    /// <summary>
    /// Any thread. Segments with entries from here on are not deleted, even below the log start, unless they exceed a
    /// quarter of the free space. Null if nothing is kept, and while the disk is full: local writes matter more than
    /// one backup.
    /// </summary>
    public LogIndex? KeptFrom
    {
        get => Volatile.Read(ref _keptFrom) is >= 0 and long index && !_resources.Reserve.IsShort
            ? new LogIndex(index)
            : null;
        set => Volatile.Write(ref _keptFrom, value?.Value ?? -1);
    }

    /// <summary>DISK. The index below which segments may be deleted.</summary>
    private LogIndex LimitByPin(LogIndex start, Segment[] segments)
    {
        if (KeptFrom is not { } kept || kept >= start)
            return start;

        long pinned = segments.Where(each => each.LastIndex >= kept && each.LastIndex < start).Sum(each => each.Length);
        return pinned <= _resources.Reserve.RoomForRecords / PinnedShareOfFreeSpace ? kept : start;
    }
}
