using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>Finds the log that gains most by being compacted, and begins a pass over it.</summary>
internal sealed class CompactionTargets(
    Func<IReadOnlyList<Replica>> replicas, ICompactedLogs logs, CleanPoints points)
{
    /// <summary>
    /// Compaction needs a closed segment that a checkpoint covers. Writes bring about both; this does so for idle logs.
    /// </summary>
    public void PrepareIdleLogs()
    {
        foreach (Replica replica in replicas())
        {
            if (logs.TermsOf(replica.Id) is not { } terms)
                continue;
            if (replica.Log.HasUncoveredSegment(replica.CommitIndex))
                replica.Tell(owner => owner.CheckpointForCompaction());
            if (replica.Status.IsLeaderReady && replica.Log.HasDirtyRecordsSince(terms.OverdueBefore, active: true))
                replica.Tell(owner => owner.RollAgedSegments());
        }
    }

    /// <summary>The dirtiest log, by its own commit index; null if none is dirty enough.</summary>
    public Replica? Dirtiest(IReadOnlySet<PartitionId> but)
    {
        Replica? dirtiest = null;
        double most = 0;
        foreach (Replica replica in replicas())
        {
            if (but.Contains(replica.Id) || logs.TermsOf(replica.Id) is not { } terms)
                continue;
            double ratio = replica.Log.NeedOfCompaction(replica.CommitIndex, terms.OlderThan, terms.Before).Ratio;
            if (ratio > most && IsDue(replica, terms, ratio))
                (dirtiest, most) = (replica, ratio);
        }

        return dirtiest;
    }

    public Task<LogIndex> CleanPointOfAsync(Replica replica, CancellationToken token) =>
        points.FindAsync(replica, token);

    /// <summary>Null: up to the clean point there is not enough to do, or the topic is compacted no longer.</summary>
    public CompactionPass? Begin(Replica replica, LogIndex cleanPoint, Action wake)
    {
        if (logs.TermsOf(replica.Id) is not { } terms)
            return null;
        LogIndex notAbove = LogIndex.Min(cleanPoint, replica.CommitIndex);
        CompactionNeed need = replica.Log.NeedOfCompaction(notAbove, terms.OlderThan, terms.Before);
        if (need.DirtyBytes == 0 || !IsDue(replica, terms, need.Ratio))
            return null;

        ICompactionPolicy policy = terms.NewPolicy(need);
        if (replica.Log.BeginCompaction(policy, notAbove, terms.OlderThan, terms.Before) is { } work)
            return new CompactionPass(replica, work, policy, wake);
        policy.Dispose();
        return null;
    }

    private static bool IsDue(Replica replica, CompactionTerms terms, double ratio) =>
        ratio >= terms.LeastRatio || replica.Log.HasDirtyRecordsSince(terms.OverdueBefore, active: false);
}
