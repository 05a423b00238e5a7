namespace Broker.Server.Groups.Classic;

/// <summary>The state of a classic group. The source of <see cref="ClassicGroup"/> shows the transitions.</summary>
internal enum GroupState
{
    /// <summary>No members; it may have offsets.</summary>
    Empty,

    /// <summary>Waits for its members to join the next generation.</summary>
    PreparingRebalance,

    /// <summary>The generation has begun, but the leader's assignment has not arrived or is not durable yet.</summary>
    CompletingRebalance,

    /// <summary>The assignment is durable, and every member can fetch its part.</summary>
    Stable,

    /// <summary>Deleted, or the coordinator moved to another broker. This state is final.</summary>
    Dead,
}
