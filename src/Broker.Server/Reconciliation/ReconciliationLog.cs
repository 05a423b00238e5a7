using Broker.Model;
using Broker.Raft;
using Microsoft.Extensions.Logging;
using Members = Broker.Raft.Configuration;

namespace Broker.Server.Reconciliation;

internal static partial class ReconciliationLog
{
    [LoggerMessage(2201, LogLevel.Information, "Started {Count} replicas in {Elapsed}.")]
    public static partial void Started(ILogger logger, int count, TimeSpan elapsed);

    [LoggerMessage(2202, LogLevel.Error, "{Partition}: failed to start the replica of topic {Topic}; retrying.")]
    public static partial void StartFailed(ILogger logger, string topic, PartitionId partition, Exception failure);

    [LoggerMessage(2203, LogLevel.Information, "Deleted the data of {Count} partitions whose topics were deleted.")]
    public static partial void Deleted(ILogger logger, int count);

    [LoggerMessage(2212, LogLevel.Information, "{Partition}: deleted the replica of a deleted topic.")]
    public static partial void ReplicaDeleted(ILogger logger, PartitionId partition);

    [LoggerMessage(2204, LogLevel.Warning,
        "{Partition}: not in the cluster metadata; moved the stray replica to {Place}.")]
    public static partial void SetAside(ILogger logger, PartitionId partition, string place);

    [LoggerMessage(2205, LogLevel.Error, "{Partition}: failed to delete the replica; retrying.")]
    public static partial void RemovalFailed(ILogger logger, PartitionId partition, Exception failure);

    [LoggerMessage(2207, LogLevel.Warning, "{Partition}: reopening the replica to re-replicate it from the leader.")]
    public static partial void Reopening(ILogger logger, PartitionId partition);

    [LoggerMessage(2206, LogLevel.Warning, "{Partition}: retention is waiting for lagging broker {Broker}.")]
    public static partial void RetentionHeld(ILogger logger, PartitionId partition, BrokerId broker);

    [LoggerMessage(2211, LogLevel.Information, "{Partition}: reassigned to other brokers; deleting the local data.")]
    public static partial void MovedAway(ILogger logger, PartitionId partition);

    [LoggerMessage(2209, LogLevel.Information, "{Partition}: changing the Raft membership to {Members}.")]
    public static partial void MembersAsked(ILogger logger, PartitionId partition, Members members);

    [LoggerMessage(2210, LogLevel.Information, "{Partition}: completed the reassignment to {Replicas}.")]
    public static partial void Moved(ILogger logger, PartitionId partition, VoterSet replicas);
}
