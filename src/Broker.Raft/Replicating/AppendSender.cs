using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// Sends a follower the entries that it lacks, up to its in-flight limits. If those entries have been deleted, it
/// notifies the follower that it needs a snapshot.
/// </summary>
internal sealed class AppendSender(RaftCore core)
{
    public void Send(FollowerProgress follower)
    {
        core.CheckProgress(follower.Match, follower.Next);
        while (follower.CanSend && (follower.Next <= core.Log.LastIndex || follower.State != ProgressState.Replicate))
        {
            if (follower.Next < core.Log.FirstIndex || core.Log.TermOf(follower.Next - 1) is not { } prevTerm)
            {
                SendSnapshotNotice(follower);
                return;
            }

            if (!TrySendAppend(follower, prevTerm))
                return;
        }
    }

    /// <summary>
    /// The follower's next entry has been deleted. After it installs a snapshot, its log starts where the leader's
    /// does, so the leader keeps probing at that index.
    /// </summary>
    private void SendSnapshotNotice(FollowerProgress follower)
    {
        LogIndex snapshotIndex = core.Log.FirstIndex - 1;
        core.Send(new RaftMessage
        {
            Kind = MessageKind.BeginAnew,
            To = follower.Peer,
            Term = core.CurrentTerm,
            PrevIndex = snapshotIndex,
            PrevTerm = core.Log.TermOf(snapshotIndex) ?? Term.Zero,
        });
        follower.Strand(snapshotIndex);
    }

    /// <summary>
    /// All entries of an append have one term. Its index range and that term then identify them exactly (§3.5), so the
    /// transport cannot attach other entries after a truncation.
    /// </summary>
    private bool TrySendAppend(FollowerProgress follower, Term prevTerm)
    {
        LogIndex from = follower.Next;
        LogIndex last = from - 1;
        long bytes = 0;
        Term term = Term.Zero;
        if (from <= core.Log.LastIndex)
        {
            term = core.Log.TermOf(from)!.Value;
            LogIndex sameTerm = core.Log.LastIndexAtOrBelowTerm(term, core.Log.LastIndex);
            long maxBytes = Math.Min(core.Options.MaxMessageBytes, follower.AvailableBytes);
            last = core.Log.LastIndexWithin(from, sameTerm, maxBytes, out bytes);
            if (follower.State != ProgressState.Stranded && core.AdmitsAppend?.Invoke(follower.Peer, bytes) == false)
                return false;
        }

        core.Send(new RaftMessage
        {
            Kind = MessageKind.Append,
            To = follower.Peer,
            Term = core.CurrentTerm,
            PrevIndex = from - 1,
            PrevTerm = prevTerm,
            LastIndex = last,
            EntriesTerm = term,
            Commit = core.CommitIndex,
        });
        follower.Sent(last, bytes);
        return true;
    }
}
