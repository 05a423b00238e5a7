using Broker.Model;
using Broker.Storage;
using Broker.Storage.Inspection;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Verifying;

namespace Broker.Tiering.Sites;

// Each term has one leader, and no two clusters of a lineage share a term. So two logs that both have a term are equal
// up to the earlier of its two ends, whatever compaction or tiering has removed from either.

/// <summary>Finds how much of a replica's log a backup point has.</summary>
/// <param name="point">The point that was promoted. Its objects may have expired.</param>
/// <param name="later">A newer point, which shows the older terms in that case; null if there is none.</param>
internal sealed class BackedUpPrefix(IFileSystem files, BackupArchive archive, BackupPoint point, BackupPoint? later)
{
    /// <summary>The offset below which the point has the replica's records, unless its cluster deleted them.</summary>
    public async Task<Offset> FindEndAsync(ReplicaDirectory replica, CancellationToken cancellation)
    {
        if (point.Partitions.GetValueOrDefault(replica.Id!.Value) is not { } backup)
            return Offset.Zero;

        HashSet<Term> tried = [];
        Offset committed = Offset.Zero;
        foreach (Offset from in (Offset[])[backup.EndOffset, Offset.Zero])
        {
            (SortedDictionary<Term, Offset> ends, committed) = ReadTerms(replica, from, backup.LastTerm);
            foreach (Term term in ends.Keys.Reverse().Where(tried.Add))
            {
                if ((await FindEndAsync(backup, term, cancellation)
                    ?? await FindEndAsync(later?.Partitions.GetValueOrDefault(backup.Id), term, cancellation))
                    is { } end)
                {
                    return Offset.Min(Offset.Min(end, ends[term]), backup.EndOffset);
                }
            }
        }

        // The logs share no term. Committed records below the point's log start were deleted on purpose.
        return await TryReadAsync(archive.ReadSnapshotAsync(backup, cancellation)) is { } snapshot
            ? Offset.Min(committed, StartOf(snapshot))
            : Offset.Zero;
    }

    private static Offset StartOf(PartitionSnapshot snapshot) => snapshot.Manifest is { Entries.Length: > 0 } tiered
        ? Offset.Min(tiered.Start, snapshot.Base.LogStartOffset)
        : snapshot.Base.LogStartOffset;

    private static async Task<T?> TryReadAsync<T>(Task<T> read)
        where T : class
    {
        try
        {
            return await read;
        }
        catch (IOException failure) when (NeededObject.IsLoss(failure))
        {
            return null;
        }
    }

    /// <summary>The end offsets of the log's terms up to the last one, and that of its committed entries.</summary>
    private (SortedDictionary<Term, Offset> Ends, Offset Committed) ReadTerms(
        ReplicaDirectory replica, Offset from, Term last)
    {
        (SortedDictionary<Term, Offset> ends, Offset committed) = ([], Offset.Zero);
        using var walk = new LogWalk(files, replica, from);
        while (walk.TryStep() && walk.Entry.Term <= last)
        {
            if (walk.Entry.Kind == EntryKind.Hole)
                continue;
            ends[walk.Entry.Term] = walk.NextOffset;
            if (walk.LastIndex <= replica.Known.Commit)
                committed = walk.NextOffset;
        }

        return (ends, committed);
    }

    /// <summary>The offset after a term in a backup; null if that lacks the term, or no longer shows it.</summary>
    private async Task<Offset?> FindEndAsync(PartitionBackup? backup, Term term, CancellationToken cancellation)
    {
        if (backup is null || term >= backup.LastTerm)
            return term == backup?.LastTerm ? backup.EndOffset : null;

        Offset? first = null;
        if (backup.Chunks.FirstOrDefault(each => each.LastTerm > term) is { } chunk
            && await TryReadAsync(archive.ReadAsync(chunk.Object, cancellation)) is { } frames)
        {
            Offset? end = null;
            foreach (LogEntry entry in LogEntries.In(frames))
            {
                first ??= entry.Offset;
                end = entry.Term == term ? entry.NextOffset : end;
            }

            if (end is not null || backup.Chunks.Any(each => each.LastTerm == term))
                return end ?? first;
        }

        if (await TryReadAsync(archive.ReadSnapshotAsync(backup, cancellation)) is not { } snapshot)
            return null;
        if (snapshot.Base.Term == term && first is not null)
            return first;
        return EndIn([.. snapshot.Base.Epochs.Select(each => (each.Term, each.FirstOffset))], null)
            ?? (snapshot.Manifest is { } tiered
                ? EndIn([.. tiered.Epochs.Select(each => (each.Term, each.First))], tiered.End)
                : null);

        Offset? EndIn(List<(Term Term, Offset First)> epochs, Offset? last) =>
            epochs.FindIndex(each => each.Term == term) is var at && at < 0 ? null
            : at + 1 < epochs.Count ? epochs[at + 1].First
            : last;
    }
}
