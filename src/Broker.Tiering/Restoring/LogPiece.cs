using Broker.Model;
using Broker.Storage;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Restoring;

/// <summary>A backup object with entries: a chunk, or a part of a compacted segment.</summary>
/// <param name="First">Earlier entries are not part of the backup.</param>
internal readonly record struct LogPiece(BackupObject Object, LogIndex First, bool IsCompacted, bool HasHeader)
{
    /// <summary>In the order of the log.</summary>
    public static LogPiece[] Of(PartitionBackup backup) =>
    [
        .. backup.Segments.SelectMany(copy => copy.Objects.Select(
            (stored, i) => new LogPiece(stored, LogIndex.Zero, IsCompacted: true, HasHeader: i == 0))),
        .. backup.Chunks.Select(each => new LogPiece(each.Object, backup.First, IsCompacted: false, HasHeader: false)),
    ];

    /// <summary>
    /// Up to this entry, compaction has left only committed records, which therefore need no commit marker. Null unless
    /// the piece starts a segment.
    /// </summary>
    public LogIndex? CompactedUpToIn(byte[] bytes) => HasHeader ? BaseSegment.CompactedUpToIn(bytes) : null;

    public IEnumerable<LogEntry> EntriesIn(byte[] bytes)
    {
        LogIndex first = First;
        return LogEntries.In(bytes.AsMemory(HasHeader ? BaseSegment.FramesStartIn(bytes) : 0))
            .Where(entry => entry.Index >= first);
    }
}
