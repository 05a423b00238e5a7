using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Reconciliation;

/// <summary>A replica that the metadata assigns to this broker.</summary>
/// <param name="Voters">
/// The voters until the log contains a configuration. Replicas that are being added are left out, so that none of them
/// campaigns.
/// </param>
/// <param name="IsPreferred">This replica is the preferred leader.</param>
/// <param name="LostItsPast">
/// The replica was assigned to an earlier incarnation of this broker's data directory. Its votes are lost, so it
/// abstains until the group readmits it.
/// </param>
internal sealed record ReplicaAssignment(
    PartitionId Id,
    string Topic,
    ImmutableArray<BrokerId> Voters,
    bool IsPreferred,
    TopicSettings Settings,
    bool LostItsPast)
{
    /// <summary>No other broker has a replica of the partition or is about to get one.</summary>
    public bool IsOnlyReplica { get; init; }

    public bool IsRestoring { get; init; }

    public OffsetGaps Gaps { get; init; } = OffsetGaps.None;

    /// <summary>See <see cref="TopicOrigin.FirstEpoch"/>. Zero unless the topic is a copy.</summary>
    public Term FirstEpoch { get; init; }

    public QueueTerms Queue { get; init; } = QueueTerms.None;
}
