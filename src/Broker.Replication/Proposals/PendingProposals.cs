using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>
/// Appended proposals whose outcome is still open. They outlive a loss of leadership: they succeed if the new leader
/// commits their entries, and definitely fail if it truncates them. OWNER only.
/// </summary>
internal sealed class PendingProposals(ProposalQuota quota)
{
    private readonly Queue<Waiting> _replicated = new();
    private readonly Queue<Waiting> _leaderOnly = new();
    private readonly List<Waiting> _duplicates = [];

    private readonly record struct Waiting(LogIndex Index, Proposal Proposal);

    public bool IsEmpty => _replicated.Count == 0 && _leaderOnly.Count == 0 && _duplicates.Count == 0;

    /// <summary>The most replicas that a proposal has required since none was pending.</summary>
    public int RequiredReplicas { get; private set; }

    public void Add(LogIndex index, Proposal proposal)
    {
        RequiredReplicas = Math.Max(IsEmpty ? 0 : RequiredReplicas, proposal.RequiredReplicas);
        (proposal.LeaderOnly ? _leaderOnly : _replicated).Enqueue(new Waiting(index, proposal));
    }

    /// <summary>Waits for an entry that is somewhere in the log already.</summary>
    public void AddDuplicate(LogIndex index, Proposal proposal) =>
        _duplicates.Add(new Waiting(index, proposal));

    /// <summary>Completes or fails the proposals whose outcome is known now.</summary>
    public void Advance(RaftCore core, int inSync)
    {
        while (_leaderOnly.TryPeek(out Waiting first) && first.Index <= core.PersistedIndex)
            Complete(_leaderOnly.Dequeue());

        while (_replicated.TryPeek(out Waiting first) && IsDecided(first, core, inSync, out var failure))
            End(_replicated.Dequeue(), failure);

        for (int i = 0; i < _duplicates.Count; i++)
        {
            if (IsDecided(_duplicates[i], core, inSync, out var failure))
                End(TakeDuplicate(i--), failure);
        }
    }

    /// <summary>Fails the proposals whose entries were truncated.</summary>
    public void Truncated(LogIndex from) =>
        FailWhere(ProposalFailure.Truncated, waiting => waiting.Index >= from);

    public void FailAll(ProposalFailure failure) => FailWhere(failure, _ => true);

    private static bool IsDecided(in Waiting waiting, RaftCore core, int inSync, out ProposalFailure? failure)
    {
        failure = null;
        if (waiting.Index > core.CommitIndex)
            return false;

        int required = waiting.Proposal.RequiredReplicas;
        if (required <= core.Configuration.Majority || core.ReplicatedTo(required) >= waiting.Index)
            return true;

        if (core.Role != RaftRole.Leader)
            failure = ProposalFailure.Unknown;
        else if (inSync < required)
            failure = ProposalFailure.NotEnoughReplicas;
        return failure is not null;
    }

    private Waiting TakeDuplicate(int at)
    {
        Waiting taken = _duplicates[at];
        _duplicates.RemoveAt(at);
        return taken;
    }

    // The proposal has left its queue, so it gets no second outcome if its callback throws.
    private void End(in Waiting waiting, ProposalFailure? failure)
    {
        if (failure is { } reason)
            Fail(waiting, reason);
        else
            Complete(waiting);
    }

    private void FailWhere(ProposalFailure failure, Predicate<Waiting> match)
    {
        FailWhere(_replicated, failure, match);
        FailWhere(_leaderOnly, failure, match);
        for (int i = 0; i < _duplicates.Count; i++)
        {
            if (match(_duplicates[i]))
                Fail(TakeDuplicate(i--), failure);
        }
    }

    private void FailWhere(Queue<Waiting> queue, ProposalFailure failure, Predicate<Waiting> match)
    {
        for (int i = queue.Count; i > 0; i--)
        {
            Waiting waiting = queue.Dequeue();
            if (match(waiting))
                Fail(waiting, failure);
            else
                queue.Enqueue(waiting);
        }
    }

    private void Complete(in Waiting waiting)
    {
        quota.Give(waiting.Proposal.Bytes);
        waiting.Proposal.Completed(waiting.Index);
    }

    private void Fail(in Waiting waiting, ProposalFailure failure)
    {
        quota.Give(waiting.Proposal.Bytes);
        waiting.Proposal.Failed(failure);
    }
}
