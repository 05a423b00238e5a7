using Broker.Model;

namespace Broker.Storage;

/// <content>What tiered storage needs to upload records and evict their segments. Any thread.</content>
internal sealed partial class PartitionLog
{
    /// <summary>
    /// Records below it were deleted by a log-start entry. Those from here to <see cref="LogStartOffset"/> were
    /// evicted, and exist in remote storage.
    /// </summary>
    public Offset DeletedBelow => Locked(static state => state.LogStartOffset);

    /// <summary>Whether the durable checkpoint includes this entry.</summary>
    public bool IsCheckpointed(LogIndex index) => CoveredIndex >= index;

    /// <summary>
    /// Like <see cref="ReadBatches"/>, but returns <see cref="LogSlices.Frames"/> and bypasses the consumers' cache.
    /// May block.
    /// </summary>
    public ReadOutcome ReadDataFrames(Offset from, Offset limit, long maxBytes, bool atLeastOne, LogSlices into)
    {
        _trim.NoteUpload();
        return _reader.Read(ReadRequest.DataFrames(from, limit, maxBytes, atLeastOne), into);
    }

    /// <summary>The largest timestamp of a batch, also if its frame lacks it. May decompress the batch.</summary>
    public long MaxTimestampOf(in LogEntry entry) => _recordTimes.MaxTimestampOf(entry);

    /// <summary>
    /// Where the log could start without the leading segments that are uploaded and exceed a local limit. Memory only.
    /// Null if there are none, or they are already being deleted.
    /// </summary>
    /// <param name="olderThan">Segments with only older records exceed it (Unix milliseconds; -1: none).</param>
    /// <param name="maxBytes">The size to keep; -1 for no limit.</param>
    /// <param name="uploaded">Records below it are in remote storage.</param>
    /// <param name="notAbove">The last entry that may be evicted.</param>
    public Epoch? EvictionCut(long olderThan, long maxBytes, Offset uploaded, LogIndex notAbove) =>
        _retention.EvictionCut(olderThan, maxBytes, uploaded, notAbove);

    /// <summary>Like <see cref="BytesFrom"/>, but omits a partial segment whose index is not in memory.</summary>
    public long KnownBytesFrom(Offset offset)
    {
        lock (_state.Gate)
        {
            return BytesFrom(_state.SegmentOf(offset) is { Index: null } segment && segment.FirstOffset < offset
                ? Offset.Max(offset, segment.NextOffset)
                : offset);
        }
    }
}
