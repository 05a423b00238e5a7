using Broker.Model;

namespace Broker.Storage;

/// <content>Reads, from any thread. Clients may see only committed records, so callers pass the limit.</content>
internal sealed partial class PartitionLog
{
    /// <summary>
    /// Reads whole frames for a follower: as many from <paramref name="from"/> to <paramref name="last"/> as fit, and
    /// at least one. Returns BelowStart for compacted entries, see <see cref="CleanedIndex"/>.
    /// </summary>
    /// <param name="truncations">
    /// <see cref="Truncations"/> when the range was chosen: if the log was truncated since, nothing is returned.
    /// </param>
    public ReadOutcome ReadFrames(LogIndex from, LogIndex last, long maxBytes, int truncations, LogSlices into) =>
        _reader.Read(ReadRequest.Frames(from, last, maxBytes, truncations, memoryOnly: false), into);

    /// <summary>Reads frames without I/O, so the owner may call it. NotInMemory if that needs the files.</summary>
    public ReadOutcome TryReadFramesFromMemory(LogIndex from, LogIndex last, long maxBytes, LogSlices into) =>
        _reader.Read(ReadRequest.Frames(from, last, maxBytes, null, memoryOnly: true), into);

    /// <summary>
    /// Reads record batches for a client, starting with the one that holds <paramref name="from"/>: as many whole
    /// batches as fit and end at or below <paramref name="limit"/>. Returns nothing at the limit or the log end.
    /// </summary>
    public ReadOutcome ReadBatches(Offset from, Offset limit, long maxBytes, bool atLeastOne, LogSlices into) =>
        _consumerReads.Read(from, limit, maxBytes, atLeastOne, memoryOnly: false, into);

    /// <summary>Reads batches from memory only. Never blocks.</summary>
    public ReadOutcome TryReadBatchesFromMemory(
        Offset from, Offset limit, long maxBytes, bool atLeastOne, LogSlices into) =>
        _consumerReads.Read(from, limit, maxBytes, atLeastOne, memoryOnly: true, into);

    /// <summary>
    /// The first batch that ends after <paramref name="from"/> and at or below <paramref name="limit"/>, and has a
    /// record at or after the timestamp. If the batch starts before <paramref name="from"/>, that record may be before
    /// it too.
    /// </summary>
    public TimestampHit? FindByTimestamp(long timestamp, Offset from, Offset limit) =>
        _times.FindFirst(timestamp, from, limit);

    /// <summary>The first of the batches below a limit that hold the highest timestamp.</summary>
    public TimestampHit? FindMaxTimestamp(Offset limit) => _times.FindHighest(limit);

    /// <summary>
    /// Verifies about <paramref name="maxBytes"/> of flushed data from <paramref name="place"/> on, and advances it.
    /// Corruption is reported through <see cref="DamageFound"/>. Throws <see cref="StorageException"/> if a file cannot
    /// be opened.
    /// </summary>
    public ScrubStep Scrub(ScrubPlace place, long maxBytes) => _scrub.Step(place, maxBytes);

    /// <summary>Whether logs hold too many file descriptors. A file cannot be closed until it is flushed.</summary>
    public bool IsShortOfDescriptors => _resources.OpenFiles.IsOverLimit;

    /// <summary>Verifies the checkpoint on disk, if there is one. False if it is corrupt or unreadable.</summary>
    public bool IsCheckpointWhole()
    {
        try
        {
            _checkpoint.Read(out bool isDamaged, fromDisk: true);
            return !isDamaged;
        }
        catch (StorageException)
        {
            return false;
        }
    }

    /// <summary>Whether time retention waits for <see cref="VerifyTimestamps"/>. Memory only.</summary>
    public bool HasUnverifiedTimestamps(long olderThan) => _retention.FirstUnverified(olderThan) is not null;

    /// <summary>Reads the segments that were appended recently although their frames carry expired times.</summary>
    public void VerifyTimestamps(long olderThan, CancellationToken cancellation)
    {
        Segment? previous = null;
        while (!cancellation.IsCancellationRequested && _retention.FirstUnverified(olderThan) is { } segment
            && segment != previous && _recordTimes.TryScan(segment))
        {
            previous = segment;
        }
    }

    /// <summary>
    /// Where the log could start: after the leading segments that have expired, exceed the size or hold only deleted
    /// records, or inside the next one if that frees a third of the log. Memory only. Null if everything stays.
    /// </summary>
    /// <param name="olderThan">Segments with only older records are deleted (Unix milliseconds; −1: none).</param>
    /// <param name="maxBytes">Segments are deleted until the rest fits this size (−1: no limit).</param>
    /// <param name="notAbove">The last entry that may be deleted: it is committed, and every live voter has it.</param>
    public Epoch? RetentionCut(long olderThan, long maxBytes, LogIndex notAbove) =>
        _retention.Cut(olderThan, maxBytes, notAbove);

    /// <summary>
    /// DISK. All entries from an index on, in order, to rebuild the state at startup. Each entry is valid until the
    /// next.
    /// </summary>
    public IEnumerable<LogEntry> Replay(LogIndex from)
    {
        const int Piece = 1 << 20;
        using var slices = new LogSlices();
        for (LogIndex at = from; at <= LastIndex;)
        {
            ReadOutcome outcome = _reader.Read(ReadRequest.Replay(at, LastIndex, Piece), slices);
            if (outcome is not ReadOutcome.Ok || slices.LastIndex < at)
                throw new StorageException($"cannot replay {Group} from entry {at}: {outcome} {Damage}");
            foreach (LogEntry entry in slices.Frames)
                yield return entry;
            at = slices.LastIndex + 1;
        }
    }
}
