namespace Broker.Storage;

/// <summary>Decides which of a log's entries may be written when the disk runs short.</summary>
internal sealed class SpaceCheck(LogResources resources, LogState state)
{
    /// <summary>The disk blocks that a roll takes: one for the new segment, and one for the old one's index.</summary>
    public const long NewSegmentBytes = 8 << 10;

    private const long MinCoordinatorSegmentBytes = 1 << 20;

    private bool _mayUseReserve;

    /// <inheritdoc cref="PartitionLog.MayUseReserve"/>
    public bool MayUseReserve
    {
        get => Volatile.Read(ref _mayUseReserve);
        set => Volatile.Write(ref _mayUseReserve, value);
    }

    /// <inheritdoc cref="PartitionLog.IsCoordinator"/>
    public bool IsCoordinator { get; set; }

    /// <summary>The size at which segments roll, even if the topic allows larger ones.</summary>
    public long MaxSegmentBytes => !IsCoordinator ? resources.MaxSegmentBytes
        : resources.Reserve.IsShort ? resources.Reserve.CoordinatorSegmentBytes
        : Math.Min(resources.MaxSegmentBytes, ProportionalSegmentBytes());

    /// <summary>DISK. How many of the leading entries may be written. Raft's own always may.</summary>
    public int Count(List<LogEntry> batch)
    {
        long records = 0, progress = 0;
        bool hasControlEntry = false;
        foreach (LogEntry entry in batch)
        {
            if (IsProgress(entry))
                progress += entry.Length;
            else if (entry.Kind == EntryKind.Data)
                records += entry.Length;
            else
                hasControlEntry = true;
        }

        // Progress that a leader has appended must not block a new term or the deletion that follows it.
        bool takesRecords = records == 0 || resources.Reserve.TryTake(records, MayUseReserve);
        bool takesProgress = progress == 0 || resources.Reserve.TryTakeForProgress(progress, hasControlEntry);
        int count = takesRecords && takesProgress ? batch.Count : 0;
        while (count < batch.Count
            && (IsProgress(batch[count]) ? takesProgress : takesRecords || batch[count].Kind != EntryKind.Data))
        {
            count++;
        }

        return count;
    }

    public static StorageFullException Full(string directory) =>
        new($"no disk space for records in {directory}: only the reserve is left; free disk space or lower retention");

    /// <summary>DISK. Measures the disk again if a write found it full: another process may have filled it.</summary>
    public void Failed(StorageException failure)
    {
        if (failure is StorageFullException)
            resources.Reserve.Look();
    }

    // Only closed segments are compacted. Rolling at their total size keeps a coordinator's log proportional to its
    // live state, and a pass still copies no more than was appended since the last one.
    private long ProportionalSegmentBytes()
    {
        long closed = 0;
        Segment[] segments = state.Segments;
        for (int i = 0; i < segments.Length - 1; i++)
            closed += segments[i].Length;
        return Math.Max(MinCoordinatorSegmentBytes, closed);
    }

    private bool IsProgress(in LogEntry entry) => entry.Kind == EntryKind.ShareState
        || (entry.Kind == EntryKind.Data && (IsCoordinator || resources.IsMarker?.Invoke(entry.Payload) == true));
}
