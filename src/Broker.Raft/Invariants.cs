using System.Diagnostics.CodeAnalysis;
using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The core's invariants, checked wherever its state becomes visible: in a message, a commit, a change of role and a
/// <see cref="Ready"/>. Each check takes constant time, and throws <see cref="RaftInvariantException"/> before the step
/// has an effect outside the core.
/// </summary>
internal static class Invariants
{
    public static void CheckReceived(this RaftCore core, in RaftMessage message)
    {
        core.Require(message.From != core.Self, "A replica receives no message from itself");
        core.CheckRules(message);
    }

    public static void CheckSent(this RaftCore core, in RaftMessage message)
    {
        core.Require(message.To != core.Self && message.To != BrokerId.None, "A message goes to another replica");
        if (message.Kind is not (MessageKind.PreVote or MessageKind.PreVoteReply))
            core.Require(message.Term == core.CurrentTerm, "A message carries the current term");

        core.CheckRules(message);
        switch (message.Kind)
        {
            case MessageKind.Append or MessageKind.Heartbeat or MessageKind.BeginAnew:
                core.CheckReplication(message);
                break;
            case MessageKind.PreVote or MessageKind.Vote:
                core.CheckVoteRequest(message);
                break;
            case MessageKind.PreVoteReply or MessageKind.VoteReply when !message.Rejected:
                core.CheckGrant(message);
                break;
            case MessageKind.AppendReply or MessageKind.HeartbeatReply when !message.Rejected:
                core.CheckAcknowledgement(message);
                break;
        }
    }

    /// <summary>Before a leader advances its commit index (§3.6.2).</summary>
    public static void CheckLeaderCommit(this RaftCore core, LogIndex index)
    {
        core.Require(index <= core.Log.LastIndex, "A leader commits only entries in its log");
        core.Require(core.Log.TermOf(index) == core.CurrentTerm, "A leader commits only by an entry of its own term");
    }

    /// <summary>Before a read index is returned (§6.4).</summary>
    public static void CheckRead(this RaftCore core, LogIndex index)
    {
        core.Require(core.IsLeaderReady, "Only a leader with a commit in its term confirms a read");
        core.Require(index <= core.CommitIndex, "A read index is committed");
    }

    public static void CheckBecomingFollower(this RaftCore core, Term term, BrokerId leader)
    {
        core.Require(term >= core.CurrentTerm, "The term never decreases");
        core.Require(leader != core.Self, "A follower does not follow itself");
    }

    public static void CheckCampaign(this RaftCore core)
    {
        core.Require(core.Role != RaftRole.Leader, "A leader does not campaign");
        core.Require(!core.Abstains || core.IsLastResort, "A replica that lost more than its tail does not campaign");
    }

    public static void CheckBecomingLeader(this RaftCore core)
    {
        core.Require(core.Role == RaftRole.Candidate, "Only a candidate becomes the leader");
        core.Require(core.HardStateIsDurable, "A leader's own vote is durable");
        core.Require(core.Log.LastTerm <= core.CurrentTerm, "A leader has no entry of a later term");
    }

    public static void CheckProgress(this RaftCore core, LogIndex match, LogIndex next)
    {
        core.Require(match < next, "A follower's next index is after its match index");
        core.Require(next <= core.Log.LastIndex + 1, "A follower's next index is at most the end of the log");
    }

    /// <summary>Before the owner takes the core's output.</summary>
    public static void CheckState(this RaftCore core)
    {
        core.Require(core.PersistedIndex <= core.Log.LastIndex, "The flushed index is in the log");
        core.Require(core.Role != RaftRole.Leader || !core.Abstains, "A leader does not abstain");
        core.Require(
            core.Role is not (RaftRole.Candidate or RaftRole.Leader) || core.VotedFor == core.Self,
            "A candidate or leader has voted for itself");
        if (!core.IsAsleep)
            return;

        core.Require(core.Leader != BrokerId.None, "A hibernating replica knows its leader");
        core.Require(
            core.CommitIndex == core.Log.LastIndex && core.PersistedIndex == core.Log.LastIndex,
            "A hibernating replica's whole log is committed and flushed");
    }

    public static void Require(this RaftCore core, bool holds, string invariant)
    {
        if (!holds)
            Throw(core, invariant);
    }

    private static void CheckRules(this RaftCore core, in RaftMessage message)
    {
        if (MessageRules.FindBroken(message) is { } rule)
            Throw(core, rule);
    }

    private static void CheckReplication(this RaftCore core, in RaftMessage message)
    {
        core.Require(core.Role == RaftRole.Leader, "Only a leader replicates");
        core.Require(message.Commit <= core.CommitIndex, "A leader announces only what it has committed");
        core.Require(
            !message.Sleep || message.Commit == core.Log.LastIndex,
            "A leader lets a follower hibernate only with the whole log committed");
        if (message.Kind == MessageKind.Append)
            core.Require(message.LastIndex <= core.Log.LastIndex, "A leader sends only entries in its log");
    }

    private static void CheckVoteRequest(this RaftCore core, in RaftMessage request)
    {
        if (request.Kind == MessageKind.Vote)
            core.Require(core.Role == RaftRole.Candidate, "Only a candidate requests votes");
        else
            core.Require(request.Term == core.CurrentTerm.Next(), "A pre-vote proposes the next term");
        core.Require(
            request.PrevIndex == core.Log.LastIndex && request.PrevTerm == core.Log.LastTerm,
            "A vote request describes the end of the log");
    }

    private static void CheckGrant(this RaftCore core, in RaftMessage grant)
    {
        core.Require(!core.Abstains || core.IsLastResort, "A replica that lost more than its tail does not vote");
        core.Require(
            grant.Kind == MessageKind.PreVoteReply || core.VotedFor == grant.To, "A granted vote is recorded");
    }

    private static void CheckAcknowledgement(this RaftCore core, in RaftMessage reply)
    {
        core.Require(reply.To == core.Leader, "A follower acknowledges only to its leader");
        core.Require(reply.Match <= core.PersistedIndex, "A follower acknowledges only flushed entries");
        core.Require(reply.Abstains == core.Abstains, "An acknowledgement reports the follower's abstention");
    }

    [DoesNotReturn]
    private static void Throw(RaftCore core, string invariant) => throw new RaftInvariantException(
        $"Violated invariant: {invariant}. Replica {core.Self} is a {core.Role} in term {core.CurrentTerm}, with last "
        + $"index {core.Log.LastIndex}, flushed index {core.PersistedIndex} and commit index {core.CommitIndex}.");
}
