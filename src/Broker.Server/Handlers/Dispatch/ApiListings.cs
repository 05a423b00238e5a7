using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Access;
using Broker.Protocol.Admin.Connections;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Admin.Draining;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Health;
using Broker.Protocol.Admin.Protecting;
using Broker.Protocol.Admin.Replicas;
using Broker.Protocol.Admin.Replies;
using Broker.Protocol.Admin.Restoring;
using Broker.Protocol.Admin.Teams;
using Broker.Protocol.Admin.Tracing;
using Broker.Server.Services.Listings;

namespace Broker.Server.Handlers.Dispatch;

/// <summary>
/// What the response of each API and admin operation grows with. One that is missing here counts as a listing of the
/// whole cluster, which is safe, but lets it wait behind other listings.
/// </summary>
internal static class ApiListings
{
    private static readonly HashSet<string> SmallOperations =
    [
        AccessOperations.RotatePassword.Name, AccessOperations.FinishRotation.Name,
        BackupOperations.Create.Name, BackupOperations.Pin.Name,
        ConnectionOperations.Close.Name, CopyOperations.Change.Name,
        DrainOperations.Start.Name, DrainOperations.Cancel.Name,
        ExchangeOperations.DeclareHost.Name, ExchangeOperations.DeleteHost.Name, ExchangeOperations.Declare.Name,
        ExchangeOperations.Delete.Name, ExchangeOperations.DeclareQueue.Name, ExchangeOperations.DeleteQueue.Name,
        ExchangeOperations.Bind.Name, ExchangeOperations.Unbind.Name, ExchangeOperations.ChangePolicies.Name,
        ExchangeOperations.Publish.Name, ExchangeOperations.Route.Name,
        HealthOperations.DescribeLinks.Name, HealthOperations.ListUnconfirmedBrokers.Name,
        ProtectionOperations.Add.Name, ProtectionOperations.Remove.Name,
        QueueOperations.Create.Name, QueueOperations.Delete.Name, QueueOperations.ApplySafeDefaults.Name,
        QueueOperations.DescribeUsage.Name, QueueOperations.DescribeName.Name, QueueOperations.Release.Name,
        QueueOperations.Configure.Name, QueueOperations.Purge.Name, QueueOperations.Trim.Name,
        QueueOperations.Redrive.Name, QueueOperations.RedriveRecord.Name,
        ReplicationOperations.Set.Name,
        ReplyOperations.Open.Name, ReplyOperations.Close.Name, ReplyOperations.Send.Name,
        RestoreOperations.Start.Name, TeamOperations.Set.Name, TeamOperations.Remove.Name, TraceOperations.Trace.Name,
    ];

    public static bool IsListing(string operation) => !SmallOperations.Contains(operation);

    public static Listed Of(ApiKey api) => api switch
    {
        ApiKey.Produce or ApiKey.Fetch or ApiKey.ShareFetch or ApiKey.ShareAcknowledge or ApiKey.CopyRecords
            or ApiKey.ListOffsets or ApiKey.OffsetForLeaderEpoch or ApiKey.DeleteRecords
            or ApiKey.ApiVersions or ApiKey.SaslHandshake or ApiKey.SaslAuthenticate or ApiKey.FindCoordinator
            or ApiKey.JoinGroup or ApiKey.SyncGroup or ApiKey.Heartbeat or ApiKey.LeaveGroup
            or ApiKey.ConsumerGroupHeartbeat or ApiKey.ShareGroupHeartbeat or ApiKey.StreamsGroupHeartbeat
            or ApiKey.OffsetCommit or ApiKey.OffsetDelete or ApiKey.DeleteGroups
            or ApiKey.AlterShareGroupOffsets or ApiKey.DeleteShareGroupOffsets
            or ApiKey.InitProducerId or ApiKey.AddOffsetsToTxn or ApiKey.TxnOffsetCommit or ApiKey.EndTxn
            or ApiKey.CreateTopics or ApiKey.DeleteTopics or ApiKey.CreatePartitions
            or ApiKey.AlterConfigs or ApiKey.IncrementalAlterConfigs or ApiKey.AlterPartitionReassignments
            or ApiKey.CreateAcls or ApiKey.AlterClientQuotas or ApiKey.AlterUserScramCredentials
            or ApiKey.DescribeCluster or ApiKey.UpdateFeatures or ApiKey.UnregisterBroker
            or ApiKey.AddRaftVoter or ApiKey.RemoveRaftVoter => Listed.Nothing,

        // Its handler decides for each operation.
        ApiKey.Admin => Listed.Nothing,
        ApiKey.Metadata or ApiKey.DescribeConfigs or ApiKey.OffsetFetch or ApiKey.DescribeQuorum
            or ApiKey.AddPartitionsToTxn or ApiKey.WriteTxnMarkers or ApiKey.AlterReplicaLogDirs
            or ApiKey.DescribeShareGroupOffsets => Listed.Parts,
        ApiKey.DescribeTopicPartitions or ApiKey.DescribeLogDirs or ApiKey.ListConfigResources or ApiKey.ElectLeaders
            or ApiKey.ListPartitionReassignments => Listed.Partitions,
        ApiKey.ListGroups or ApiKey.DescribeGroups or ApiKey.ConsumerGroupDescribe or ApiKey.ShareGroupDescribe
            or ApiKey.StreamsGroupDescribe => Listed.Groups,
        ApiKey.ListTransactions or ApiKey.DescribeTransactions => Listed.Transactions,
        ApiKey.DescribeProducers => Listed.Producers,
        ApiKey.DescribeAcls or ApiKey.DeleteAcls or ApiKey.DescribeClientQuotas
            or ApiKey.DescribeUserScramCredentials => Listed.Access,
        _ => Listed.Cluster,
    };
}
