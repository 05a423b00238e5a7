namespace Broker.Raft;

/// <summary>
/// The result of <see cref="RaftCore.ChangeConfiguration"/>. Only <see cref="Begun"/> starts a change.
/// </summary>
internal enum ChangeAnswer
{
    /// <summary>
    /// The change's first entry is in the next <see cref="Ready"/>. The leader adds any second entry itself.
    /// </summary>
    Begun,

    /// <summary>The target is already the current configuration, or a change to it is in progress.</summary>
    Unchanged,

    /// <summary>This replica is not the leader.</summary>
    NotLeader,

    /// <summary>The leader has not yet committed an entry of its term, or is transferring leadership.</summary>
    NotReady,

    /// <summary>
    /// Another change is in progress. The leader that started it can revert it, given a target with the old voters.
    /// </summary>
    InFlight,

    /// <summary>A new voter is not a learner yet (§4.2.1).</summary>
    NotLearning,

    /// <summary>A new voter is a learner that lags by more than an election timeout, or abstains (§4.2.1).</summary>
    NotCaughtUp,

    /// <summary>
    /// The change removes the leader, and no majority of the new voters reach each other to elect another. The core's
    /// owner returns this, because the core does not know the links between followers.
    /// </summary>
    NotConnected,
}
