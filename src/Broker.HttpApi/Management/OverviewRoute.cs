using System.Globalization;
using System.Text.Json.Nodes;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Connections;
using Broker.Protocol.Admin.Exchanges;
using Broker.Replication;
using Broker.Server.Monitoring;
using Broker.Server.Security;

namespace Broker.HttpApi.Management;

/// <summary>The overview. A total that could not be measured is left out.</summary>
internal static class OverviewRoute
{
    /// <summary>A broker that hangs must not delay the programs that only read the version.</summary>
    private static readonly TimeSpan ConnectionsTimeout = TimeSpan.FromSeconds(1.5);

    public static async Task RunAsync(ManagementCall call)
    {
        TopologyDefinitions all = await call.ListAsync(DefinitionKinds.Exchanges | DefinitionKinds.Queues);
        Task<int?> connections = CountConnectionsAsync(call.Api);
        QueueDepth? total = QueueStatistics.TotalOf(call, await QueueSurvey.RunAsync(call.Api, all.Queues), all.Queues);
        string? node = ClusterRoutes.NodeOf(call.Api.Services.Cluster.Self);
        string version = ClusterRoutes.VersionOf(call);
        await call.RespondAsync(new()
        {
            ["management_version"] = version,
            ["rabbitmq_version"] = version,
            ["product_version"] = version,
            ["product_name"] = ClusterRoutes.ProductName,

            // Typed clients require it, and this broker has none.
            ["erlang_version"] = "",
            ["cluster_name"] = ClusterRoutes.ClusterNameOf(call),
            ["node"] = node,
            ["rates_mode"] = "basic",
            ["disable_stats"] = false,
            ["default_queue_type"] = "classic",
            ["exchange_types"] = new JsonArray([.. ExchangeDeclaration.Types.Select(name =>
                new JsonObject { ["name"] = name, ["description"] = $"{name} exchange", ["enabled"] = true })]),
            ["queue_totals"] = new JsonObject().With(total),
            ["message_stats"] = new JsonObject(),
            ["object_totals"] = new JsonObject().With("connections", await connections)
                .With("consumers", total?.Consumers).With("exchanges", all.Exchanges.Count + all.VirtualHosts.Count)
                .With("queues", all.Queues.Count),
            ["listeners"] = new JsonArray([.. ClusterRoutes.ListenersOf(call).Select(each => new JsonObject
            {
                ["node"] = node,
                ["protocol"] = each.Protocol,
                ["ip_address"] = each.Bind.Host,
                ["port"] = each.Bind.Port,
            })]),
            ["contexts"] = new JsonArray(new JsonObject
            {
                ["node"] = node,
                ["description"] = "HTTP API",
                ["path"] = "/",
                ["port"] = call.Api.Http.Connection.LocalPort.ToString(CultureInfo.InvariantCulture),
            }),
        });
    }

    /// <summary>Of both AMQP versions. Null if the caller may not list them, or a broker does not respond.</summary>
    private static async Task<int?> CountConnectionsAsync(ApiCall call)
    {
        if (!call.Services.Authorizer.Allows(call.Context, AclOperation.Describe, Resource.Cluster))
            return null;
        Task<ConnectionPage[]> pages = Task.WhenAll(
            from protocol in (string[])[ConnectionDescription.Amqp091, ConnectionDescription.Amqp]
            select call.Services.Admin.RunAsync(
                call.Context, ConnectionOperations.List, new(Protocol: protocol, Limit: 1)));
        return await pages.WithinAsync(ConnectionsTimeout, call.Services.Time, call.Token)
            && await pages is var both && Array.TrueForAll(both, page => page.Unavailable is [])
                ? both.Sum(page => page.Total)
                : null;
    }
}
