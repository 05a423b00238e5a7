namespace Broker.Raft;

/// <summary>The server states of §3.3, and the pre-candidate state of the pre-vote phase (§9.6).</summary>
internal enum RaftRole : byte
{
    Follower,
    PreCandidate,
    Candidate,
    Leader,
}
