namespace Broker.Raft;

/// <summary>The type of a <see cref="RaftMessage"/>. The values are part of the wire format: never reuse one.</summary>
internal enum MessageKind : byte
{
    /// <summary>Asks whether the receiver would vote for the sender in the next term (§9.6).</summary>
    PreVote = 1,

    PreVoteReply = 2,

    /// <summary>RequestVote (§3.4).</summary>
    Vote = 3,

    VoteReply = 4,

    /// <summary>AppendEntries (§3.5). Without entries, it only probes for the point where the logs match.</summary>
    Append = 5,

    AppendReply = 6,

    /// <summary>
    /// Maintains leadership and carries the commit index. Unlike the paper's empty AppendEntries, it has no consistency
    /// check.
    /// </summary>
    Heartbeat = 7,

    HeartbeatReply = 8,

    /// <summary>Makes the target of a leadership transfer start an election at once (§3.10).</summary>
    TimeoutNow = 9,

    /// <summary>A follower requests heartbeats, or a leader reports that it has stepped down.</summary>
    Wake = 10,

    /// <summary>
    /// The counterpart of InstallSnapshot (§5.1), without the data. The leader's log starts after the entry at
    /// PrevIndex and PrevTerm, and the receiver needs earlier entries, so it must fetch and install a snapshot.
    /// </summary>
    BeginAnew = 11,
}
