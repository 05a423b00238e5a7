using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace Broker.MetadataQuorum;

// What this corrects in DotNext 6.12's replication:
//   - It holds the log's read lock during the call. A cleanup that waits for that lock blocks all appends, so one slow
//     follower would stop the leader. The entries are copied and sent without the lock.
//   - It commits the median of a majority's indexes, where it needs the minimum. The two differ if a follower received
//     less than the round's last entry. Such a follower is reported as Replicated, which DotNext does not count.
//   - It queues every round for a slow follower, which then lags by the whole queue. Finished rounds are skipped.
//   - A follower rejects a snapshot that it has committed already, and DotNext would resend it forever.
//   - A follower reports its snapshot's term for all entries before that snapshot, so it rejects requests that start
//     there. The search for a match then ends at the leader's snapshot, which is renewed to get past the follower's.

/// <summary>Sends the entries of one replication round to one follower.</summary>
internal sealed class LogSender(QuorumLog log, ILogEntryConsumer<IRaftLogEntry, Result<ReplicationStatus>> follower)
{
    /// <summary>More than this is copied only after the follower has accepted a request without entries.</summary>
    private const int ProbeBytes = 64 << 10;

    private const int BatchBytes = 1 << 20;
    private const int EntryOverhead = 64;

    private readonly long _term = log.LeadsIn;

    public async Task<Result<ReplicationStatus>> SendAsync(long first, long last, CancellationToken token)
    {
        if (last < log.LastCommittedEntryIndex)
            return Uncounted(_term, first - 1);

        Batch batch = await CopyAsync(first, last, ProbeBytes, orNothing: true, token);
        if (batch.SnapshotIndex is { } index)
            return await SendSnapshotAsync(batch.Entries, index, token);

        Result<ReplicationStatus> result = await CallAsync(batch.Entries, null, token);
        if (!batch.IsComplete && IsAccepted(result))
        {
            batch = await CopyAsync(first, last, BatchBytes, orNothing: false, token);
            if (batch.SnapshotIndex is null)
                result = await CallAsync(batch.Entries, null, token);
        }

        if (IsRejected(result) && result.Value.LastIndex >= first - 1)
            return await SkipTermAsync(result, first - 1, token);
        return IsAccepted(result) && !batch.IsComplete ? Uncounted(result.Term, result.Value.LastIndex) : result;
    }

    private async Task<Result<ReplicationStatus>> SendSnapshotAsync(
        IRaftLogEntry[] snapshot, long index, CancellationToken token)
    {
        Result<ReplicationStatus> result = await CallAsync(snapshot, index, token);
        if (IsRejected(result))
            log.SnapshotRejected();
        return IsAccepted(result) || IsRejected(result) ? Uncounted(result.Term, index) : result;
    }

    // DotNext goes back one entry per round. Only committed entries are skipped, because no snapshot of this leader
    // could get past a follower's snapshot of the later ones.
    private async Task<Result<ReplicationStatus>> SkipTermAsync(
        Result<ReplicationStatus> rejection, long mismatch, CancellationToken token)
    {
        if (mismatch < 1 || mismatch > log.LastCommittedEntryIndex)
            return rejection;

        using WriteAheadLog.LogEntryReader entries = await log.ReadAsync(1, mismatch, token);
        int start = entries.Count - 1;
        while (start > 0 && entries[start - 1] is { IsSnapshot: false } before && before.Term == entries[start].Term)
            start--;
        return new Result<ReplicationStatus>
        {
            Term = rejection.Term,
            Value = rejection.Value with { LastIndex = entries[start].Index - 1 },
        };
    }

    private async Task<Batch> CopyAsync(long first, long last, int limit, bool orNothing, CancellationToken token)
    {
        if (first > last)
            return new Batch([], null, IsComplete: true);

        using WriteAheadLog.LogEntryReader entries = await log.ReadAsync(first, last, token);
        if (entries[0] is { IsSnapshot: true } snapshot)
            return new Batch([snapshot], snapshot.Index, IsComplete: false);

        int count = 0;
        for (long bytes = 0; count < entries.Count && bytes < limit; count++)
            bytes += EntryOverhead + entries[count].Length.GetValueOrDefault();
        bool isComplete = count == entries.Count;
        var copies = new IRaftLogEntry[isComplete || !orNothing ? count : 0];
        for (int i = 0; i < copies.Length; i++)
            copies[i] = new CopiedEntry(entries[i]);
        return new Batch(copies, null, isComplete);
    }

    private ValueTask<Result<ReplicationStatus>> CallAsync(
        IRaftLogEntry[] entries, long? snapshotIndex, CancellationToken token) =>
        follower.ReadAsync<IRaftLogEntry, IRaftLogEntry[]>(entries, snapshotIndex, token);

    /// <summary>Rejected because of the follower's log, and not because of a later term.</summary>
    private bool IsRejected(Result<ReplicationStatus> result) =>
        result.Value.Result == HeartbeatResult.Rejected && result.Term <= _term;

    private static bool IsAccepted(Result<ReplicationStatus> result) =>
        result.Value.Result is HeartbeatResult.Replicated or HeartbeatResult.ReplicatedWithLeaderTerm;

    private static Result<ReplicationStatus> Uncounted(long term, long lastIndex) => new()
    {
        Term = term,
        Value = new ReplicationStatus { Result = HeartbeatResult.Replicated, LastIndex = lastIndex },
    };

    private readonly record struct Batch(IRaftLogEntry[] Entries, long? SnapshotIndex, bool IsComplete);
}
