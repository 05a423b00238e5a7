using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>
/// Prepares and appends a group's queued proposals, and reports each batch of them to the core in one step. OWNER only.
/// </summary>
internal sealed class GroupProposals(RaftCore core, GroupLog log, ProposalQuota quota, ReplicationMetrics metrics)
{
    /// <summary>The bookkeeping of an entry, which outweighs a tiny batch.</summary>
    private const int EntryOverhead = 192;

    private readonly Queue<Proposal> _waiting = new();

    /// <summary>The proposal that is in neither queue. An exception in its step leaves it here.</summary>
    private Proposal? _stepping;

    public PendingProposals Pending { get; } = new(quota);

    public bool HasWaiting => _waiting.Count > 0;

    public void Add(Proposal proposal) => _waiting.Enqueue(proposal);

    /// <summary>
    /// Appends the queued proposals if this replica leads. They wait during a leadership transfer, and until the leader
    /// has appended the first entry of its term.
    /// </summary>
    public void Append(GroupDiskSpace room, int inSync)
    {
        if (_waiting.Count == 0)
            return;

        if (core.Role != RaftRole.Leader)
        {
            FailWaiting(ProposalFailure.NotLeader, static _ => true);
            return;
        }

        if (room.RefusesRecords)
        {
            FailWaiting(ProposalFailure.StorageFull, room.AdmitsProgress
                ? static proposal => proposal.TakesRoomOfRecords && !proposal.IsProgress
                : static proposal => proposal.TakesRoomOfRecords);
        }

        LogIndex before = log.Log.LastIndex;

        // Followers can commit without the leader's disk, so only this limit slows producers down to its speed. On a
        // full disk, the proposals that remain are those that help to free space.
        long allowance = room.IsFull ? long.MaxValue : log.ProposalAllowance();
        long appended = 0;
        for (int left = _waiting.Count; left > 0 && appended <= allowance && core.BeginProposal() is { } index; left--)
        {
            Proposal proposal = _waiting.Dequeue();
            if (proposal.IsProgress && room.IsExhausted)
                _waiting.Enqueue(proposal);
            else
                appended += Step(_stepping = proposal, index, inSync);
            _stepping = null;
        }

        LogIndex last = log.Log.LastIndex;
        if (last == before)
            return;
        log.Proposed(last, int.CreateSaturating(appended));
        core.Appended(last);
    }

    public void Stop()
    {
        if (_stepping is { } interrupted)
        {
            _stepping = null;
            quota.Give(interrupted.Bytes);
            interrupted.Failed(ProposalFailure.Unknown);
        }

        FailWaiting(ProposalFailure.Stopping, static _ => true);
        Pending.FailAll(ProposalFailure.Unknown);
    }

    /// <returns>The memory that the appended entry occupies, if any.</returns>
    private int Step(Proposal proposal, LogIndex index, int inSync)
    {
        int bytes = proposal.Bytes;
        var point = new AppendPoint(index, core.CurrentTerm, log.Log.NextOffset, log.Mark, inSync);
        ProposalStep step = proposal.Prepare(point);
        switch (step.Kind)
        {
            case ProposalStepKind.Append:
                log.Append(step.Entry);
                metrics.CountAppended(step.Entry.Length);
                Pending.Add(index, proposal);
                return step.Entry.Buffer.Capacity + EntryOverhead;
            case ProposalStepKind.WaitFor:
                Pending.AddDuplicate(step.Index, proposal);
                break;
            default:
                quota.Give(bytes);
                break;
        }

        return 0;
    }

    private void FailWaiting(ProposalFailure failure, Predicate<Proposal> match)
    {
        for (int left = _waiting.Count; left > 0; left--)
        {
            Proposal proposal = _waiting.Dequeue();
            if (!match(proposal))
            {
                _waiting.Enqueue(proposal);
                continue;
            }

            quota.Give(proposal.Bytes);
            proposal.Failed(failure);
        }
    }
}
