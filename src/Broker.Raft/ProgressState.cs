namespace Broker.Raft;

/// <summary>How the leader replicates to one follower.</summary>
internal enum ProgressState : byte
{
    /// <summary>The point where the logs match is unknown. The leader sends one append at a time.</summary>
    Probe,

    /// <summary>The logs match. The leader pipelines appends up to the in-flight limits (§10.2.2).</summary>
    Replicate,

    /// <summary>The follower needs a snapshot: the leader's log no longer has its next entry (§5.1).</summary>
    Stranded,
}
