using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>Selects the log that gains most from compaction, and starts a pass over it.</summary>
internal sealed class CompactionTargets(
    Func<IReadOnlyList<Replica>> replicas, ICompactedLogs logs, CleanPoints points, LogResources storage)
{
    /// <summary>Each seal takes flushes and a little space, and a few may be enough to end the shortage.</summary>
    private const int MaxSealsPerSweep = 16;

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

    /// <summary>The same, but only for the logs of coordinators.</summary>
    public CompactionTargets OfCoordinators() =>
        new(() => [.. replicas().Where(static replica => replica.Log.IsCoordinator)], logs, points, storage);

    /// <summary>
    /// Compaction needs a closed segment that a checkpoint covers. Writes normally trigger both the roll and the
    /// checkpoint; this method triggers them for idle logs. A full disk may be unable to store the leader's entry that
    /// rolls a log, so it closes the largest active segments by itself.
    /// </summary>
    /// <returns>Whether a log can be trimmed as soon as its checkpoint is written.</returns>
    public bool PrepareIdleLogs()
    {
        bool trimsSoon = false;
        List<(Replica Replica, long Bytes)> sealable = [];
        foreach (Replica replica in replicas())
        {
            try
            {
                CompactionTerms? terms = logs.TermsOf(replica.Id);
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

                if (terms is not null && storage.Reserve.IsShort && replica.Log.SealableBytes is > 0 and long bytes)
                    sealable.Add((replica, bytes));
            }
            catch (Exception failure) when (replica.CanIsolate(failure))
            {
                replica.Fail(failure);
            }
        }

        foreach ((Replica replica, _) in sealable.OrderByDescending(each => each.Bytes).Take(MaxSealsPerSweep))
            _ = SealAsync(replica.Owner);
        return trimsSoon;
    }

    /// <summary>
    /// Returns a log that needs trimming, or else the dirtiest up to its local commit index; null if none is due.
    /// </summary>
    public Replica? Dirtiest(IReadOnlySet<PartitionId> but)
    {
        Replica? dirtiest = null;
        double most = -1;
        foreach (Replica replica in replicas())
        {
            if (but.Contains(replica.Id) || replica.Pin is { IsOverdue: true })
                continue;
            try
            {
                if (NeedsTrim(replica))
                    return replica;
                if (logs.TermsOf(replica.Id) is not { } terms)
                    continue;
                CompactionNeed need = replica.Log.NeedOfCompaction(replica.CommitIndex, terms.OlderThan, terms.Before);
                if (need.Ratio > most && IsDue(replica, terms, need))
                    (dirtiest, most) = (replica, need.Ratio);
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
                if (need.DirtyBytes > 0 && IsDue(replica, terms, need))
                    due.Add((replica.Id, need));
            }
            catch (Exception failure) when (replica.CanIsolate(failure))
            {
                replica.Fail(failure);
            }
        }

        return due;
    }

    // A replica that waits for a snapshot holds the clean point back itself, and no other replica needs its entries.
    public Task<LogIndex> CleanPointOfAsync(Replica replica, CancellationToken token) =>
        replica.BlockedSnapshotBytes is null ? points.FindAsync(replica, token) : Task.FromResult(replica.CommitIndex);

    /// <summary>
    /// Returns null if there is too little work below the clean point, or the topic is no longer compacted.
    /// </summary>
    public CompactionPass? Begin(Replica replica, LogIndex cleanPoint, Action wake)
    {
        LogIndex notAbove = LogIndex.Min(cleanPoint, replica.CommitIndex);
        if (NeedsTrim(replica) && replica.Log.BeginTrim(notAbove) is { } trim)
            return new CompactionPass(replica, trim, null, wake);
        if (logs.TermsOf(replica.Id) is not { } terms)
            return null;
        CompactionNeed need = replica.Log.NeedOfCompaction(notAbove, terms.OlderThan, terms.Before);
        if (!IsDue(replica, terms, need))
            return null;

        ICompactionPolicy policy = terms.NewPolicy(need);
        bool repeats = need.DirtyBytes == 0;
        if (replica.Log.BeginCompaction(policy, notAbove, terms.OlderThan, terms.Before, repeats) is { } work)
            return new CompactionPass(replica, work, policy, wake);
        policy.Dispose();
        return null;
    }

    private static async Task SealAsync(GroupOwner owner)
    {
        try
        {
            await owner.Lane.RunAsync(() =>
            {
                if (!owner.IsClosed && !owner.HasFailed)
                    owner.Log.Log.SealActiveSegment();
                return true;
            });
        }
        catch (Exception failure)
        {
            // The next sweep tries again after an I/O error. The write lane itself reports a failed flush.
            if (GroupOwner.IsUnexpected(failure))
                owner.Fail(failure);
        }
    }

    private bool NeedsTrim(Replica replica)
    {
        try
        {
            return !replica.Owner.Unflushed.IsRelaxed && replica.Log.NeedsTrim();
        }
        catch (StorageException failure) when (failure is not FlushFailedException)
        {
            // The segment is unreadable, which reads and the scrub report.
            return false;
        }
    }

    private bool IsDue(Replica replica, CompactionTerms terms, CompactionNeed need)
    {
        DiskReserve reserve = storage.Reserve;
        if (need.DirtyBytes == 0)
            return reserve.IsShort && need.CleanBytes > 0 && terms.Now > replica.TombstonesExpireAt;

        // A full disk takes any gain. Coordinators keep writing, so they wait until the gain doubles their space.
        return (reserve.IsShort && (!replica.Log.IsCoordinator || need.DirtyBytes >= reserve.RoomForProgress))
            || need.Ratio >= terms.LeastRatio || replica.Log.HasDirtyRecordsSince(terms.OverdueBefore, active: false);
    }
}
