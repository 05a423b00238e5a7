using Broker.HttpApi.Management;
using Broker.HttpApi.Pipeline;

namespace Broker.HttpApi.Tests;

[Collection(nameof(SharedCluster))]
public sealed class RouteListingTests(ApiCluster cluster)
{
    private static readonly string[] Listings =
    [
        "listAcls", "deleteAcls", "listAclDependencies", "listUsers", "listQuotas", "listTeams", "listProtections",
        "reviewChanges", "getHealth", "canStopBrokers", "getStatistics", "getBalancer", "previewBalancer", "getDrain",
        "listAllConnections", "listConnections", "listReassignments", "describeReplication", "listRestores",
        "listRaftGroups", "listTopics", "getTopic", "listPartitions", "listConsumers",
        "listGroups", "getGroup", "listGroupOffsets", "listQueues", "listQueueBindings", "peekJobs",
        "listVirtualHosts", "listExchanges", "listDeclaredQueues", "listBindings", "listPolicies",
        "listSubjects", "getSubject", "listVersions", "getVersion", "getSchema",
        "GET overview", "GET health/checks/node-is-quorum-critical", "GET vhosts", "GET vhosts/:vhost",
        "GET definitions", "GET definitions/:vhost", "GET exchanges", "GET exchanges/:vhost",
        "GET queues", "GET queues/detailed", "GET queues/:vhost", "GET queues/:vhost/:name/bindings",
        "GET bindings", "GET bindings/:vhost", "GET bindings/:vhost/e/:source/:type/:name",
        "GET exchanges/:vhost/:name/bindings/source", "GET exchanges/:vhost/:name/bindings/destination",
        "GET policies", "GET policies/:vhost", "GET policies/:vhost/:name",
        "GET operator-policies", "GET operator-policies/:vhost", "GET operator-policies/:vhost/:name",
    ];

    [Fact]
    public async Task Every_route_is_classified()
    {
        string[] routes =
        [
            .. from path in (await cluster.Api.OkAsync("GET openapi.json"))["paths"]!.AsObject()
               from method in path.Value!.AsObject()
               select $"{method.Value!["operationId"] ?? path.Key}",
            .. ManagementRoutes.Names,
        ];

        // Add a new route to this test if its response grows with the cluster, and otherwise to RouteListings.
        Assert.Empty(routes.Except(Listings).Except(RouteListings.SmallRoutes));
        Assert.Equal(routes.Order(), Listings.Concat(RouteListings.SmallRoutes).Order());
    }
}
