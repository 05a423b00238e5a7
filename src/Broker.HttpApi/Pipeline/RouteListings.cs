using Broker.HttpApi.Management;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Broker.HttpApi.Pipeline;

/// <summary>
/// Which routes return listings, whose memory is reserved before they run. A route that is missing here counts as one,
/// which is safe, but lets it wait behind other listings.
/// </summary>
internal static class RouteListings
{
    /// <summary>
    /// The routes that change or describe one resource, and those whose records have a budget of their own.
    /// </summary>
    private static readonly HashSet<string> Small =
    [
        "produce", "read", "tail", "receive", "acknowledge", "publishMessage", "traceMessage",
        "getSession", "getCluster", "getRunbook", "listBrokerLinks", "getMetadataRaftGroup", "getRaftGroup",
        "createTopic", "addPartitions", "deleteTopic", "purge", "restoreTopic", "setReplicationFactor",
        "getTopicConfigs", "alterTopicConfigs", "getGroupConfigs", "alterGroupConfigs", "getBrokerConfigs",
        "alterBrokerConfigs", "deleteGroup", "resetGroupOffsets", "deleteGroupOffsets", "getLagHistory",
        "createQueue", "getQueue", "configureQueue", "deleteQueue", "resetQueueOffsets", "purgeJobs", "trimQueue",
        "releaseJobs", "redrive", "findWaitingDeadLetters", "getBacklogHistory",
        "createVirtualHost", "deleteVirtualHost", "createExchange", "deleteExchange", "declareQueue",
        "deleteDeclaredQueue", "bind", "unbind", "setPolicy", "deletePolicy", "registerVersion",
        "changeBalancer", "unpinTopic", "startMaintenance", "endMaintenance", "startDrain", "cancelDrain",
        "startReassignment", "cancelReassignment", "closeConnection",
        "createAcls", "setUser", "deleteUser", "alterQuotas", "setTeam", "removeTeam", "addProtection",
        "removeProtection",

        // RabbitMQ's routes.
        "GET cluster-name", "GET whoami", "GET feature-flags", "GET aliveness-test/:vhost",
        "GET health/checks/certificate-expiration/:count/:unit", "GET health/checks/virtual-hosts",
        "GET health/checks/is-in-service", "GET health/checks/ready-to-serve-clients",
        "GET health/checks/metadata-store/initialized", "GET health/checks/metadata-store/initialized/with-data",
        "GET health/checks/port-listener/:name", "GET health/checks/protocol-listener/:name",
        "GET health/checks/alarms", "GET health/checks/local-alarms",
        "PUT vhosts/:vhost", "DELETE vhosts/:vhost", "POST definitions", "POST definitions/:vhost",
        "GET exchanges/:vhost/:name", "PUT exchanges/:vhost/:name", "DELETE exchanges/:vhost/:name",
        "GET queues/:vhost/:name", "PUT queues/:vhost/:name", "DELETE queues/:vhost/:name",
        "DELETE queues/:vhost/:name/contents",
        "POST bindings/:vhost/e/:source/:type/:name", "GET bindings/:vhost/e/:source/:type/:name/:key",
        "DELETE bindings/:vhost/e/:source/:type/:name/:key",
        "PUT policies/:vhost/:name", "DELETE policies/:vhost/:name",
        "PUT operator-policies/:vhost/:name", "DELETE operator-policies/:vhost/:name",
    ];

    public static IReadOnlySet<string> SmallRoutes => Small;

    /// <summary>False for a request that matches no route.</summary>
    public static bool IsListing(HttpContext http, bool isManagement) => isManagement
        ? ManagementRoutes.NameOf(http) is { } name && !Small.Contains(name)
        : http.GetEndpoint() is RouteEndpoint route
            && !Small.Contains(route.Metadata.GetMetadata<IEndpointNameMetadata>()?.EndpointName ?? "");
}
