namespace Broker.Chaos.Histories;

/// <summary>What clients do, by the names that Jepsen's Kafka workload has for it, and some of our own.</summary>
internal static class Functions
{
    /// <summary><see cref="Steps"/>, all of them sends.</summary>
    public const string Send = "send";

    /// <summary><see cref="Steps"/>, all of them polls.</summary>
    public const string Poll = "poll";

    /// <summary><see cref="Steps"/> of any kind, in one transaction: all of it is to be seen, or nothing.</summary>
    public const string Txn = "txn";

    /// <summary>
    /// <see cref="Keys"/>: from here on the process polls these partitions, and no others. In those that it polled
    /// before it goes on where it was, unless it is to begin with the first record.
    /// </summary>
    public const string Assign = "assign";

    /// <summary>
    /// <see cref="Keys"/>: from here on the process is a member of the group that reads their topics.
    /// </summary>
    public const string Subscribe = "subscribe";

    /// <summary><see cref="Nothing"/>: the process's clients are thrown away without being closed.</summary>
    public const string Crash = "crash";

    /// <summary><see cref="Offsets"/>: of each key the offset that the group is to go on with.</summary>
    public const string Commit = "commit";

    /// <summary><see cref="Offsets"/>: of each key what a fetch of committed offsets told, -1 for none.</summary>
    public const string Committed = "committed";

    /// <summary><see cref="Register"/>: a value that was read.</summary>
    public const string Read = "read";

    /// <summary><see cref="Register"/>: a value that is to be written.</summary>
    public const string Write = "write";

    /// <summary><see cref="Keys"/>: the partitions of a topic that is created; none while they have no keys.</summary>
    public const string Create = "create";

    /// <summary><see cref="Keys"/>: partitions that a topic gets besides those that it has.</summary>
    public const string Extend = "extend";

    /// <summary><see cref="Keys"/>: partitions that are deleted with their topic. None of them is used again.</summary>
    public const string Delete = "delete";

    /// <summary><see cref="Keys"/>: all partitions that there are; none in the invocation.</summary>
    public const string List = "list";

    /// <summary>
    /// <see cref="Told"/> by the nemesis, before a fault's name: start-kill says that it begins and whom it hits.
    /// </summary>
    public const string Start = "start-";

    /// <summary>
    /// <see cref="Told"/> by the nemesis, before a fault's name: nothing of it is left, and how much there was of it.
    /// The fault's name alone says what it did to its victims.
    /// </summary>
    public const string Stop = "stop-";

    /// <summary>The text of a <see cref="Stop"/> when a fault was healed before it had lasted its time.</summary>
    public const string CutShort = "cut short";

    /// <summary>
    /// <see cref="Told"/> by the nemesis, before the name of an active fault: an observation that proves its effect.
    /// </summary>
    public const string Effect = "effect-";

    /// <summary><see cref="Histories.Leaders"/>, told by the nemesis whenever they have changed.</summary>
    public const string Leaders = "leaders";

    /// <summary>
    /// <see cref="Told"/> by the nemesis: the id of a broker that lost the leadership of a partition, other than by
    /// returning it to the preferred replica.
    /// </summary>
    public const string Failover = "failover";

    /// <summary><see cref="Told"/> by the nemesis: the id of a broker that left the ISR of a partition.</summary>
    public const string LeftIsr = "left-isr";

    /// <summary><see cref="Told"/> by the nemesis: the id of a local broker whose process a fault has ended.</summary>
    public const string Stopped = "stopped";

    /// <summary>
    /// <see cref="Told"/> by the nemesis after all is healed: what a comparison of the replicas said. Where they
    /// differ, that is the operation's error.
    /// </summary>
    public const string Verify = "verify";

    /// <summary>
    /// <see cref="Told"/> by the nemesis: which broker ended though nobody told it to. The operation's error says how.
    /// </summary>
    public const string Ended = "ended";

    /// <summary>
    /// <see cref="Told"/> by the nemesis some minutes after all was healed: what the cluster still lacks. It is the
    /// operation's error, too.
    /// </summary>
    public const string Unhealed = "unhealed";

    /// <summary><see cref="Told"/>, from the nemesis: a group's last member did not finish its input.</summary>
    public const string GroupStuck = "group-stuck";

    /// <summary><see cref="Told"/> by the nemesis at the end: the name of a fault that it never injected.</summary>
    public const string FaultNotFired = "fault-not-fired";

    /// <summary>
    /// <see cref="Keys"/>, told by the nemesis before anything else: these are accounts, their values
    /// <see cref="LedgerEntry"/>s.
    /// </summary>
    public const string Accounts = "accounts";

    /// <summary><see cref="Nothing"/>, before the name of a kind of operation: one attempt at it.</summary>
    public const string Probe = "probe-";

    /// <summary><see cref="Told"/>: the result of the cluster's health check, such as <see cref="Healthy"/>.</summary>
    public const string Health = "health";

    public const string Healthy = "healthy";

    /// <summary>From the nemesis, before any fault: the clients have connected, so write pauses count.</summary>
    public const string ClientsReady = "clients-ready";

    /// <summary>From the nemesis: the active faults may affect a majority of some Raft group.</summary>
    public const string MajorityLost = "majority-lost";

    public const string MajorityRestored = "majority-restored";

    /// <summary><see cref="Told"/>, from the nemesis: a fault's own check exceeded the recovery limit.</summary>
    public const string Stalled = "stalled";

    /// <summary>
    /// <see cref="Steps"/>, from the nemesis after a site loss: a poll with the offsets, and no values, of the records
    /// that <c>broker site rescue</c> has exported.
    /// </summary>
    public const string Rescued = "rescued";
}
