using System.Diagnostics.Metrics;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Handlers;
using Broker.Server.Handlers.Acls;
using Broker.Server.Handlers.Authentication;
using Broker.Server.Handlers.Configs;
using Broker.Server.Handlers.Departing;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Handlers.Fetching;
using Broker.Server.Handlers.Groups;
using Broker.Server.Handlers.Queues;
using Broker.Server.Handlers.Quotas;
using Broker.Server.Handlers.Transactions;
using Broker.Server.Network;
using Broker.Storage;

namespace Broker.Server.Node;

/// <summary>
/// The list of all request handlers. An API that is not listed here is neither served nor advertised.
/// </summary>
internal static class HandlerTable
{
    public static ApiDispatcher Create(
        NodeServices services, ControlledShutdown shutdown, IPeerSender others, Meter meter,
        ClientAccess? access = null)
    {
        List<ApiHandler> handlers =
        [
            Produce(services, shutdown, others),
            Fetch(services, shutdown),
            .. OfQueues(services, shutdown),
            .. OfTopics(services, access),
            .. OfGroups(services),
            .. OfTransactions(services),
            .. OfCluster(services),
            .. OfSecurity(services),
        ];
        if (services.ClusterService.HasDynamicVoters)
        {
            handlers.Add(new AddRaftVoterHandler(services.ClusterService));
            handlers.Add(new RemoveRaftVoterHandler(services.ClusterService));
        }

        handlers.Add(new ApiVersionsHandler(services.Cluster, handlers));
        foreach (ApiHandler handler in handlers.Where(each => AdminFailover.Covers(each.Api.Key)))
            handler.Failover = new AdminFailover(services.Cluster);
        return new ApiDispatcher(
            handlers,
            new MessageBuffers(services.Options.Resources, services.ListingSizes, services.Time),
            services.ResponseMemory,
            services.Deadlines,
            key => new ApiMetrics(meter, services.Options.Id, key))
        {
            Quotas = services.QuotaLimiter,
        };
    }

    private static ProduceHandler Produce(NodeServices services, ControlledShutdown shutdown, IPeerSender others)
    {
        var memory = new MemoryBudget(services.Options.Resources.ForwardingBytes);
        var late = new LateBatches(services.Cluster, services.Finder, others, shutdown, memory, services.Time);
        var hints = new LeaderHints(services.Finder, services.Cluster.Self, services.Time);
        var redirects = new ProduceRedirects(services.Cluster, services.Finder, hints, shutdown, late);
        var refresh = new RefreshErrors(services.Cluster, services.Time);
        return new ProduceHandler(services.ProduceService, redirects, refresh, services.Options.Requests);
    }

    private static FetchHandler Fetch(NodeServices services, ControlledShutdown shutdown)
    {
        RequestLimits limits = services.Options.Requests;
        var sessions = new FetchSessionCache(
            limits.FetchSessions, limits.FetchSessionPatience, services.Time, services.Ids.NewSessionId)
        {
            MaxPartitions = services.Options.Resources.FetchSessionPartitions,
        };
        var refresh = new RefreshErrors(services.Cluster, services.Time);
        var encoding = new FetchEncoding(new LeaderHints(services.Finder, services.Cluster.Self, services.Time));
        return new FetchHandler(services.FetchService, sessions, services.Finder, encoding, shutdown, refresh, limits);
    }

    private static ApiHandler[] OfQueues(NodeServices services, ControlledShutdown shutdown)
    {
        var sessions = new ShareSessions(
            services.QueueService,
            shutdown,
            () => services.Options.Groups.Share.MaxSessions,
            services.Options.Resources.FetchSessionPartitions);
        return
        [
            new ShareFetchHandler(services.QueueService, sessions, services.Finder, shutdown, services.Time),
            new ShareAcknowledgeHandler(services.QueueService, sessions, services.Finder),
        ];
    }

    private static ApiHandler[] OfTopics(NodeServices services, ClientAccess? access) =>
    [
        new ListOffsetsHandler(services.PartitionService, services.Time),
        new MetadataHandler(services.MetadataService, services.Cluster, services.Authorizer, services.Time)
        {
            Site = services.Options.Site.Name,
            Access = access,
        },
        new CreateTopicsHandler(services.TopicService, services.ConfigService),
        new DeleteTopicsHandler(services.TopicService),
        new DeleteRecordsHandler(services.PartitionService),
        new CopyRecordsHandler(services.CopyService),
        new OffsetForLeaderEpochHandler(services.PartitionService),
        new CreatePartitionsHandler(services.TopicService),
        new DescribeTopicPartitionsHandler(services.MetadataService, services.Cluster, services.Authorizer),
    ];

    private static ApiHandler[] OfGroups(NodeServices services) =>
    [
        new OffsetCommitHandler(services.OffsetService),
        new OffsetFetchHandler(services.OffsetService, services.Cluster),
        new FindCoordinatorHandler(services.CoordinatorService),
        new JoinGroupHandler(services.MembershipService),
        new HeartbeatHandler(services.MembershipService),
        new LeaveGroupHandler(services.MembershipService, services.Audit),
        new SyncGroupHandler(services.MembershipService),
        new DescribeGroupsHandler(services.GroupService, services.Authorizer),
        new ListGroupsHandler(services.GroupService),
        new DeleteGroupsHandler(services.GroupService),
        new OffsetDeleteHandler(services.OffsetService),
        new ConsumerGroupHeartbeatHandler(services.MembershipService),
        new ConsumerGroupDescribeHandler(services.GroupService, services.Cluster, services.Authorizer),
        new ShareGroupHeartbeatHandler(services.ShareGroupService),
        new ShareGroupDescribeHandler(services.ShareGroupService, services.Cluster, services.Authorizer),
        new StreamsGroupHeartbeatHandler(services.StreamsGroupService),
        new StreamsGroupDescribeHandler(services.GroupService, services.StreamsGroupService, services.Authorizer),
        new DescribeShareGroupOffsetsHandler(services.ShareOffsetService),
        new AlterShareGroupOffsetsHandler(services.ShareOffsetService),
        new DeleteShareGroupOffsetsHandler(services.ShareOffsetService),
    ];

    private static ApiHandler[] OfTransactions(NodeServices services) =>
    [
        new InitProducerIdHandler(services.TransactionService, services.Cluster),
        new AddPartitionsToTxnHandler(services.TransactionService),
        new AddOffsetsToTxnHandler(services.TransactionService),
        new EndTxnHandler(services.TransactionService),
        new WriteTxnMarkersHandler(services.PartitionService),
        new TxnOffsetCommitHandler(services.OffsetService, services.Cluster),
        new DescribeProducersHandler(services.PartitionService),
        new DescribeTransactionsHandler(services.TransactionService),
        new ListTransactionsHandler(services.TransactionService, services.Time),
    ];

    private static ApiHandler[] OfCluster(NodeServices services) =>
    [
        new DescribeConfigsHandler(services.ConfigService),
        new AlterConfigsHandler(services.ConfigAlteration),
        new AlterReplicaLogDirsHandler(services.LogDirService),
        new DescribeLogDirsHandler(services.LogDirService),
        new ElectLeadersHandler(services.ElectionService),
        new IncrementalAlterConfigsHandler(services.ConfigAlteration),
        new AlterPartitionReassignmentsHandler(services.ReassignmentService),
        new ListPartitionReassignmentsHandler(
            services.ReassignmentService, new BalancerFields(services.BalancerService, services.Cluster)),
        new DescribeQuorumHandler(services.ClusterService, services.PartitionService, services.Cluster),
        new UpdateFeaturesHandler(services.ClusterService),
        new DescribeClusterHandler(services.Cluster, services.Authorizer)
        {
            SchemaRegistryUrl = services.SchemaRegistryUrl,
        },
        new UnregisterBrokerHandler(services.ClusterService),
        new ListConfigResourcesHandler(services.ConfigService),
        new AdminHandler(services.Admin, services.Authorizer),
    ];

    private static ApiHandler[] OfSecurity(NodeServices services) =>
    [
        new SaslHandshakeHandler(),
        new SaslAuthenticateHandler(),
        new DescribeUserScramCredentialsHandler(services.UserService),
        new AlterUserScramCredentialsHandler(services.UserService),
        new DescribeAclsHandler(services.AclService),
        new CreateAclsHandler(services.AclService),
        new DeleteAclsHandler(services.AclService),
        new DescribeClientQuotasHandler(services.QuotaService),
        new AlterClientQuotasHandler(services.QuotaService),
    ];
}
