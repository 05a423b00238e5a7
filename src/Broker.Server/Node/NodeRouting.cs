using Broker.Metadata;
using Broker.Replication;
using Broker.Server.Network.Tunnels;
using Broker.Server.Queues.Messaging;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing;
using Broker.Server.Routing.Calls;
using Broker.Server.Routing.Inspection;
using Broker.Server.Routing.Lanes;
using Broker.Server.Routing.Requests;
using Broker.Server.Routing.Writing;
using Broker.Server.Security;

namespace Broker.Server.Node;

/// <summary>Composes the routing and messaging layers, and serves their peer calls.</summary>
internal static class NodeRouting
{
    public static Router Start(
        NodeServices services, PeerMesh mesh, ClientTunnels tunnels, NodeQueues queues, NodeWork work)
    {
        var local = new LocalCalls(
            services.ProduceService,
            new LocalReads(services.Cluster, services.FetchService, services.PartitionService, services.ShareReplicas),
            new LocalQueues(services.QueueService, services.ShareReplicas, queues.Transient, services.Time),
            queues.Resources.DeadLetters,
            services.TransactionService,
            services.ShareGroupService,
            services.GroupService,
            services.Loggers.CreateLogger("Broker.Handlers"));
        (bool authenticates, Authorizer authorizer) =
            (services.Options.Security.RequiresAuthentication, services.Authorizer);
        Func<EntryChecks> checks = () => new(authenticates, authorizer.IsEnabled);
        var lanes = new PeerLanes(mesh, services.Cluster, checks, services.Options.Resources.LaneBytes, services.Time);
        var pool = new TunnelPool(tunnels, () => authorizer.IsEnabled, services.Time);
        var leaders = new LeaderCalls(services.Cluster, local, lanes, services.Deadlines);
        var subscriptions = new ShareSubscriptions(
            leaders, services.CoordinatorTopics.Offsets, services.ConfigAlteration,
            services.Loggers.CreateLogger("Broker.Queues"));
        var requests = new BrokerRequests(leaders, pool, services.CoordinatorTopics.Offsets);
        var inspection = new LocalInspection(services.Cluster, services.Partitions, services.Health, services.Links);
        var router = new Router(lanes, pool)
        {
            Leaders = leaders,
            Requests = requests,
            Inspector = new BrokerInspector(mesh, inspection, services.Time),
            Authorizer = services.Authorizer,
            Quotas = services.QuotaLimiter,
            Metadata = services.MetadataService,
            Options = services.LiveOptions,
            Ids = services.Ids,
            Decompression = queues.Resources.Decompression,
            Producers = new ProducerPool(
                services.TransactionService, CallContext.OfBroker(services.Cluster.Self, default), services.Deadlines),
            TransactionalIds =
                new TransactionalIds(leaders, services.CoordinatorTopics.Transactions, services.LiveOptions),
            Lines = new ReceiveLines(services.Time),
            Subscriptions = subscriptions,
            Process = mesh.Self.Process,
            TemporaryQueues = new(services.Cluster, services.Admin, services.TopicService, services.Ids),
            ImplicitQueues =
                new(services.Cluster, services.Admin, services.TopicService, subscriptions, services.LiveOptions),
        };
        router.Inspector.Serve();
        services.QueueService.SoleConsumers.Leaders.Serve(mesh);
        lanes.Serve(local);
        queues.Resources.DeadLetters.Route = router.AppendDeadLettersAsync;
        queues.Resources.DeadLetters.CreateTopic = router.ImplicitQueues.CreateDeadLetterTopicAsync;
        work.Add(router.RunAsync);
        return router;
    }

    public static ConsumerRegistry StartConsumers(NodeServices services, PeerMesh mesh)
    {
        var peers = new ConsumerPeers(mesh, services.Cluster);
        var stalls = new StalledConsumers(services.Time, TimeoutOf, services.QueueService.Renewals);
        stalls.Register(services.Health);
        var consumers = new ConsumerRegistry(services.Cluster.Self, peers, stalls, services.Time, services.Ids)
        {
            Uses = services.QueueUses,
            LocksByMemory = group => services.Options.Groups.Share.For(group, services.Cluster.Image).LocksByMemory,
        };
        peers.Serve(consumers);
        return consumers;

        TimeSpan? TimeoutOf(ConsumerSpec consumer) => (consumer.Destination.Kind.IsInMemory
            ? services.Cluster.Image.FindQueue(consumer.Destination.Id)
            : services.Cluster.Image.GroupOf(consumer.Group!))?.Rules.ConsumerTimeout;
    }
}
