using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Recovery;

/// <summary>How far a data directory is in a recovery. The numbers are part of the peer protocol.</summary>
internal enum RecoveryStage : byte
{
    None = 0,

    /// <summary>The broker serves only its inventory, and can still resume in its old cluster.</summary>
    Frozen = 1,

    /// <summary>The broker reads the backup, and exchanges inventories with the other survivors.</summary>
    Confirmed = 2,

    /// <summary>The directory has the new cluster id, and the broker finishes without its peers.</summary>
    Applying = 3,

    Completed = 4,
}

/// <param name="Cluster">The data directory's.</param>
/// <param name="Request">Null in the stage <see cref="RecoveryStage.None"/>.</param>
internal sealed record SurvivorState(ClusterId Cluster, RecoveryStage Stage, RecoveryRequest? Request)
{
    /// <summary>The hash of the plan for which the broker is frozen.</summary>
    public string Hash { get; init; } = "";

    /// <summary>Whether a confirmed recovery has yet to read the backup.</summary>
    public bool HasDownload { get; init; }

    /// <summary>Whether other survivors may have fetched the inventory, so that the logs must not change.</summary>
    public bool HasInventory { get; init; }

    public bool HasReached(RecoveryStage stage, RecoveryRequest request) =>
        Stage >= stage && Request?.Cluster == request.Cluster;

    /// <summary>Whether the order would change this state.</summary>
    public bool IsChangedBy(RecoveryOrder order) => order switch
    {
        { Step: RecoveryStep.Resume } => Stage == RecoveryStage.Frozen,
        { Step: RecoveryStep.Freeze, Request: { } request } =>
            request.Cluster == ClusterLineage.Successor(Cluster, request.Survivors) && Stage != RecoveryStage.Applying
            && !HasReached(RecoveryStage.Confirmed, request) && Hash != order.Hash,
        { Step: RecoveryStep.Confirm, Request: { } request } when request.Cluster == Request?.Cluster => Stage switch
        {
            RecoveryStage.Frozen => Hash == order.Hash,
            RecoveryStage.Confirmed => !HasInventory && HasDownload != (order.Download is not null),
            _ => false,
        },
        _ => false,
    };
}
