using Broker.Server.Routing;
using Broker.Server.Routing.Requests;
using Broker.Server.Services.Admin;

namespace Broker.Server.Node;

/// <summary>Builds the services with which other protocols administer what Kafka clients route themselves.</summary>
internal sealed class NodeAdmin
{
    public NodeAdmin(NodeServices services, Router router)
    {
        var logs = new LogRequests(router.Requests, router.Leaders);
        Topics = new(services.Cluster, services.MetadataService, services.TopicService, logs);
        Groups = new(
            services.Cluster, new GroupRequests(router.Requests, router.Leaders),
            new ShareGroupRequests(router.Requests), logs, services.Authorizer, services.Audit);
        Configs = new(
            services.Cluster.Self, services.ConfigService, services.ConfigAlteration,
            new BrokerConfigRequests(router.Requests, services.Cluster));
        Placement = new(services.ReassignmentService, services.BalancerService, Configs);
    }

    public TopicAdmin Topics { get; }

    public GroupAdmin Groups { get; }

    public ConfigAdmin Configs { get; }

    public PlacementAdmin Placement { get; }
}
