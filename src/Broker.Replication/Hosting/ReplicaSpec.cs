using Broker.Model;
using Broker.Raft;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>A replica to run on this broker.</summary>
internal sealed record ReplicaSpec
{
    public required PartitionId Id { get; init; }

    /// <summary>
    /// The voters until the log contains a configuration. A replica that is being added is not among them, so it does
    /// not vote before the group promotes it.
    /// </summary>
    public required VoterSet Voters { get; init; }

    /// <summary>The log's directory. It is created if it is missing.</summary>
    public required string Directory { get; init; }

    public LogOptions Log { get; init; } = LogOptions.Default;

    /// <summary>
    /// Writes are acknowledged before they are flushed. They survive the crash of any number of processes, and a power
    /// loss on a minority. Must be the same on all replicas of a group.
    /// </summary>
    public bool IsRelaxed { get; init; }

    /// <summary>Campaigns at once, to become a new group's first leader. Ignored once the group has a term.</summary>
    public bool CampaignAtOnce { get; init; }

    /// <summary>
    /// An earlier incarnation of this broker's data directory may have voted or acknowledged entries in this group. The
    /// replica accepts entries, but does not vote, lead or count towards a quorum until it has caught up with a leader.
    /// The vote journal records that, and this flag is ignored afterwards.
    /// </summary>
    public bool Abstains { get; init; }

    /// <summary>The metadata lists no other replica, so no leader can end <see cref="Abstains"/>.</summary>
    public bool IsOnlyReplica { get; init; }

    /// <summary>
    /// The log holds a coordinator's keyed records. They may use the disk reserve, and the compacted log is enough to
    /// rebuild the state.
    /// </summary>
    public bool IsCoordinator { get; init; }

    /// <summary>Whether <see cref="Directory"/> is known to exist. Otherwise the host creates it if needed.</summary>
    public bool HasDirectory { get; init; }
}
