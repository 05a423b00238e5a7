using Broker.Replication;
using Broker.Server.Admin;
using Broker.Server.Monitoring;
using Broker.Server.Queues.Admin;
using Broker.Server.Queues.Messaging;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;

namespace Broker.Server.Node;

/// <summary>Builds the services with which other protocols administer what Kafka clients route themselves.</summary>
internal static class NodeAdmin
{
    public static ResourceAdmins Create(
        NodeServices services, Router router, ConsumerRegistry consumers, PeerMesh mesh, NodeReplicas replicas)
    {
        var logs = new LogRequests(router.Requests, router.Leaders);
        var topics = new TopicAdmin(
            services.Cluster, services.MetadataService, services.TopicService, logs, services.LiveOptions,
            services.Authorizer);
        var groups = new GroupAdmin(
            services.Cluster, new GroupRequests(router.Requests, router.Leaders),
            new ShareGroupRequests(router.Requests), logs, services.Authorizer, services.Audit);
        var configs = new ConfigAdmin(
            services.Cluster.Self, services.ConfigService, services.ConfigAlteration,
            new BrokerConfigRequests(router.Requests, services.Cluster));
        var placement = new PlacementAdmin(services.ReassignmentService, services.BalancerService, configs);
        var depths = new QueueDepths(
            services.Cluster, mesh, replicas.Queues.Replicas, replicas.Queues.Transient, services.Time);
        depths.Serve();
        var counter = new QueueRowCounter(
            services.Cluster, depths, new(mesh, replicas.Partitions, services.Time), groups, router.Subscriptions,
            new ShareGroupRequests(router.Requests), consumers, services.Admin, services.Authorizer, services.Time);
        var names = new QueueNames(services.Cluster, router.Subscriptions, services.Authorizer);
        var queues = new QueueCatalog(services.Cluster, names, groups, counter, services.Authorizer);
        var contents = new QueueContents(
            replicas.Queues.States, new GroupRequests(router.Requests, router.Leaders), router);
        var letters = new WaitingLetterFinder(services.Cluster, contents, services.Authorizer);
        return new ResourceAdmins(topics, groups, configs, placement, queues, letters);
    }
}
