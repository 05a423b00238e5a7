using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Recovery;

/// <summary>The backup, as <see cref="ClusterRecovery"/> needs it. A failure is an <see cref="IOException"/>.</summary>
internal interface IRecoveryBackup
{
    /// <summary>The latest readable point; null if the cluster with this metadata has written none.</summary>
    Task<RecoveryPoint?> FindLatestAsync(ClusterImage image, CancellationToken cancellation);

    /// <summary>Keeps the point until an operator unpins it.</summary>
    Task PinAsync(long point, CancellationToken cancellation);
}

/// <param name="Logs">The end of each partition's log in the point.</param>
internal sealed record RecoveryPoint(
    long Number, DateTimeOffset Time, ClusterImage Image, IReadOnlyDictionary<PartitionId, ReplicaPosition> Logs)
{
    /// <summary>Some of its partitions had no leader, and are older than the point.</summary>
    public bool IsPartial { get; init; }
}
