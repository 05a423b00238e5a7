using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Discarding;
using Broker.Server.Partitions;
using Broker.Server.Queues;
using Broker.Server.Transactions;
using Broker.Storage;

namespace Broker.Server.Extensions;

/// <summary>What a broker offers to an extension that copies its logs. Nothing here checks ACLs.</summary>
internal sealed class StorageHost : ClusterHost
{
    public required ProcessIncarnation Process { get; init; }

    public required IMetadataLog MetadataLog { get; init; }

    public required MetadataWatch Watch { get; init; }

    public required ReplicaHost Replicas { get; init; }

    public required HostedPartitions Partitions { get; init; }

    public required TransactionCoordinators Transactions { get; init; }

    /// <summary>Delays the transfers to preferred leaders.</summary>
    public required BackupPause Transfers { get; init; }

    public required ShareReplicas Queues { get; init; }

    public required DiskReserve Reserve { get; init; }

    /// <summary>The first offset that a partition's queues still need. Call it on the replica's loop.</summary>
    public required Func<PartitionId, Offset?> KeepFrom { get; init; }

    public required DiscardGate Discards { get; init; }
}
