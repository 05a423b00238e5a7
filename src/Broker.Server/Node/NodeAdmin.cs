using Broker.Server.Admin;
using Broker.Server.Queues.Routing;
using Broker.Server.Routing;
using Broker.Server.Routing.Requests;

namespace Broker.Server.Node;

/// <summary>Builds the services with which other protocols administer what Kafka clients route themselves.</summary>
internal static class NodeAdmin
{
    public static ResourceAdmins Create(NodeServices services, Router router)
    {
        var logs = new LogRequests(router.Requests, router.Leaders);
        var topics = new TopicAdmin(services.Cluster, services.MetadataService, services.TopicService, logs);
        var groups = new GroupAdmin(
            services.Cluster, new GroupRequests(router.Requests, router.Leaders),
            new ShareGroupRequests(router.Requests), logs, services.Authorizer, services.Audit);
        var configs = new ConfigAdmin(
            services.Cluster.Self, services.ConfigService, services.ConfigAlteration,
            new BrokerConfigRequests(router.Requests, services.Cluster));
        var placement = new PlacementAdmin(services.ReassignmentService, services.BalancerService, configs);
        return new ResourceAdmins(topics, groups, configs, placement);
    }
}
