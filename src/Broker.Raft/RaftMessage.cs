using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// A request or response between two replicas of a group. Each field lists the kinds that use it, and is zero in the
/// others. An append identifies its entries by index and term only; the transport attaches their frames.
/// </summary>
internal readonly record struct RaftMessage
{
    public MessageKind Kind { get; init; }

    public BrokerId From { get; init; }

    public BrokerId To { get; init; }

    /// <summary>
    /// The sender's current term. A PreVote carries the proposed term instead, as does a PreVoteReply that grants it or
    /// <see cref="Abstains"/>.
    /// </summary>
    public Term Term { get; init; }

    /// <summary>
    /// Append: the paper's <c>prevLogIndex</c>. PreVote, Vote: the candidate's <c>lastLogIndex</c>. Rejected
    /// AppendReply: the <see cref="PrevIndex"/> of the rejected request. BeginAnew: the index just before the leader's
    /// first entry.
    /// </summary>
    public LogIndex PrevIndex { get; init; }

    /// <summary>Append, PreVote, Vote, BeginAnew: the term of the entry at <see cref="PrevIndex"/>.</summary>
    public Term PrevTerm { get; init; }

    /// <summary>
    /// Append: the last entry sent, or <see cref="PrevIndex"/> if there is none. AppendReply, HeartbeatReply: the last
    /// index at which the follower's log is known to match the leader's, flushed or not. Heartbeat with an
    /// <see cref="Abstention"/>: the barrier entry that the receiver must flush to be readmitted.
    /// </summary>
    public LogIndex LastIndex { get; init; }

    /// <summary>
    /// Append: the term of all entries sent. When the transport reads their frames, it must drop the message if one has
    /// another term, because the log has then been truncated since.
    /// </summary>
    public Term EntriesTerm { get; init; }

    /// <summary>
    /// Append, Heartbeat: the paper's <c>leaderCommit</c>. The receiver applies it only as far as its log is known to
    /// match the leader's.
    /// </summary>
    public LogIndex Commit { get; init; }

    /// <summary>
    /// AppendReply, HeartbeatReply: the last index that matches the leader's log <b>and is flushed</b>. The leader uses
    /// it as <c>matchIndex</c>.
    /// </summary>
    public LogIndex Match { get; init; }

    /// <summary>
    /// Rejected AppendReply: the highest index at which the logs may match. It lets the leader skip whole terms instead
    /// of decrementing <c>nextIndex</c> by one (§3.5).
    /// </summary>
    public LogIndex HintIndex { get; init; }

    /// <summary>Rejected AppendReply: the follower's term at <see cref="HintIndex"/>.</summary>
    public Term HintTerm { get; init; }

    /// <summary>
    /// Heartbeat, HeartbeatReply: the heartbeat round, which confirms reads (§6.4) and identifies sleep offers.
    /// </summary>
    public ulong ReadRound { get; init; }

    /// <summary>Responses: the request was rejected. Wake: the sender has stepped down as this term's leader.</summary>
    public bool Rejected { get; init; }

    /// <summary>
    /// Responses: the sender abstains (<see cref="RaftCore.Abstains"/>) and does not count towards a majority. A vote
    /// that it grants counts only in a unanimous election.
    /// </summary>
    public bool Abstains { get; init; }

    /// <summary>
    /// AppendReply, HeartbeatReply with <see cref="Abstains"/>: the id of the sender's abstention. Heartbeat: the id of
    /// the abstention that may end at <see cref="LastIndex"/>.
    /// </summary>
    public long Abstention { get; init; }

    /// <summary>
    /// Responses: the sender may have lost the tail of its log, but nothing else. On a granted vote without
    /// <see cref="Abstains"/>, the candidate's log covers whatever was lost.
    /// </summary>
    public bool LacksTailOnly { get; init; }

    /// <summary>
    /// Vote: the election is a leadership transfer (§3.10), so a voter must consider the request even though it hears
    /// from a leader (§4.2.3).
    /// </summary>
    public bool Forced { get; init; }

    /// <summary>
    /// Heartbeat: a sleep offer, which an idle follower may accept, or with a <see cref="ReadRound"/> of 0 a sleep
    /// notice, which gets no response. HeartbeatReply: the sender accepts the offer of <see cref="ReadRound"/>.
    /// </summary>
    public bool Sleep { get; init; }

    /// <summary>Whether this is an append to which the transport attaches entries.</summary>
    public bool HasEntries => Kind == MessageKind.Append && LastIndex > PrevIndex;

    /// <summary>Whether only the leader of <see cref="Term"/> sends this kind of message.</summary>
    internal bool IsFromLeader =>
        Kind is MessageKind.Append or MessageKind.Heartbeat or MessageKind.TimeoutNow or MessageKind.BeginAnew;
}
