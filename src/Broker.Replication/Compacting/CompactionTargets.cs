using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>Selects the log that gains most from compaction, and starts a pass over it.</summary>
internal sealed class CompactionTargets(
    Func<IReadOnlyList<Replica>> replicas, ICompactedLogs logs, CleanPoints points, LogResources storage)
{
    /// <summary>
    /// How many passes may run at once. Each needs space for a segment, and together they must not fill the disk.
    /// </summary>
    public long MaxPasses
    {
        get
        {
            try
            {
                return storage.Reserve.RoomForRecords / Math.Min(storage.MaxSegmentBytes, int.MaxValue);
            }
            catch (Exception failure) when (failure is StorageException or IOException or UnauthorizedAccessException)
            {
                // The free space is unknown.
                return 1;
            }
        }
    }

    /// <summary>
    /// Compaction needs a closed segment that a checkpoint covers. Writes normally trigger both the roll and the
    /// checkpoint; this method triggers them for idle logs.
    /// </summary>
    /// <returns>Whether a log can be trimmed as soon as its checkpoint is written.</returns>
    public bool PrepareIdleLogs()
    {
        bool trimsSoon = false;
        foreach (Replica replica in replicas())
        {
            try
            {
                CompactionTerms? terms = TermsOf(replica);
                bool trims = NeedsTrim(replica);
                if ((trims || terms is not null) && replica.Log.HasUncoveredSegment(replica.CommitIndex))
                {
                    replica.Tell(owner => owner.CheckpointForCompaction());
                    trimsSoon |= trims;
                }

                if (terms is not null && replica.Status.IsLeaderReady
                    && replica.Log.HasDirtyRecordsSince(terms.OverdueBefore, active: true))
                {
                    replica.Tell(owner => owner.RollAgedSegments());
                }
            }
            catch (Exception failure) when (replica.CanIsolate(failure))
            {
                replica.Fail(failure);
            }
        }

        return trimsSoon;
    }

    /// <summary>
    /// Returns a log that needs trimming, or else the dirtiest up to its local commit index; null if none is due.
    /// </summary>
    public Replica? Dirtiest(IReadOnlySet<PartitionId> but)
    {
        Replica? dirtiest = null;
        double most = 0;
        foreach (Replica replica in replicas())
        {
            if (but.Contains(replica.Id) || replica.Pin is { IsOverdue: true })
                continue;
            try
            {
                if (NeedsTrim(replica))
                    return replica;
                if (TermsOf(replica) is not { } terms)
                    continue;
                double ratio = replica.Log.NeedOfCompaction(replica.CommitIndex, terms.OlderThan, terms.Before).Ratio;
                if (ratio > most && IsDue(replica, terms, ratio))
                    (dirtiest, most) = (replica, ratio);
            }
            catch (Exception failure) when (replica.CanIsolate(failure))
            {
                replica.Fail(failure);
            }
        }

        return dirtiest;
    }

    /// <summary>The logs that are due for compaction, whether or not a pass can start. Memory only.</summary>
    public List<(PartitionId Id, CompactionNeed Need)> AllDue()
    {
        List<(PartitionId, CompactionNeed)> due = [];
        foreach (Replica replica in replicas())
        {
            try
            {
                if (logs.TermsOf(replica.Id) is not { } terms)
                    continue;
                CompactionNeed need = replica.Log.NeedOfCompaction(replica.CommitIndex, terms.OlderThan, terms.Before);
                if (need.DirtyBytes > 0 && IsDue(replica, terms, need.Ratio))
                    due.Add((replica.Id, need));
            }
            catch (Exception failure) when (replica.CanIsolate(failure))
            {
                replica.Fail(failure);
            }
        }

        return due;
    }

    public Task<LogIndex> CleanPointOfAsync(Replica replica, CancellationToken token) =>
        points.FindAsync(replica, token);

    /// <summary>
    /// Returns null if there is too little work below the clean point, or the topic is no longer compacted.
    /// </summary>
    public CompactionPass? Begin(Replica replica, LogIndex cleanPoint, Action wake)
    {
        LogIndex notAbove = LogIndex.Min(cleanPoint, replica.CommitIndex);
        if (NeedsTrim(replica) && replica.Log.BeginTrim(notAbove) is { } trim)
            return new CompactionPass(replica, trim, null, wake);
        if (TermsOf(replica) is not { } terms)
            return null;
        CompactionNeed need = replica.Log.NeedOfCompaction(notAbove, terms.OlderThan, terms.Before);
        if (need.DirtyBytes == 0 || !IsDue(replica, terms, need.Ratio))
            return null;

        ICompactionPolicy policy = terms.NewPolicy(need);
        if (replica.Log.BeginCompaction(policy, notAbove, terms.OlderThan, terms.Before) is { } work)
            return new CompactionPass(replica, work, policy, wake);
        policy.Dispose();
        return null;
    }

    // On a full disk, the reserve is only for the passes that are certain to return it.
    private CompactionTerms? TermsOf(Replica replica) =>
        storage.Reserve.IsShort && !replica.Log.IsCoordinator ? null : logs.TermsOf(replica.Id);

    private bool NeedsTrim(Replica replica)
    {
        try
        {
            return logs.AllowsTrimming && !replica.Owner.Unflushed.IsRelaxed && replica.Log.NeedsTrim();
        }
        catch (StorageException failure) when (failure is not FlushFailedException)
        {
            // The segment is unreadable, which reads and the scrub report.
            return false;
        }
    }

    private static bool IsDue(Replica replica, CompactionTerms terms, double ratio) =>
        ratio >= terms.LeastRatio || replica.Log.HasDirtyRecordsSince(terms.OverdueBefore, active: false);
}
