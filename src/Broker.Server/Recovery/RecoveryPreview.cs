using Broker.Model;

namespace Broker.Server.Recovery;

/// <summary>What a recovery will do, according to one survivor. Another may have more recent metadata.</summary>
/// <param name="NewCluster">The cluster id after the recovery; the same on all survivors.</param>
/// <param name="MetadataIndex">The last readable metadata entry; 0 if this survivor has no metadata.</param>
/// <param name="Lost">The brokers whose data directories will be fenced.</param>
/// <param name="Partitions">Every partition in this survivor's metadata.</param>
/// <param name="Unlisted">Local replicas that this survivor's metadata does not know.</param>
internal sealed record RecoveryPreview(
    ClusterId NewCluster,
    long MetadataIndex,
    IReadOnlyList<BrokerId> Lost,
    IReadOnlyList<PartitionPreview> Partitions,
    IReadOnlyList<PartitionId> Unlisted)
{
    /// <summary>Why this survivor's copy of the metadata cannot be used in full; otherwise null.</summary>
    public string? CopyProblem { get; init; }
}
