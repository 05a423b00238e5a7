using System.Text.Json.Nodes;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Controller;

namespace Broker.HttpApi.Management;

internal static class HostRoutes
{
    public static readonly ManagementRoute[] All =
    [
        new("GET", "vhosts vhosts/:vhost", DescribeAsync),
        new("PUT", "vhosts/:vhost", PutAsync),
        new("DELETE", "vhosts/:vhost", DeleteAsync),
    ];

    public static JsonObject Render(VirtualHostDefinition host) => new()
    {
        ["name"] = host.Name,
        ["description"] = "",
        ["tags"] = new JsonArray(),
        ["default_queue_type"] = "classic",
        ["tracing"] = false,
        ["protected_from_deletion"] = false,
        ["metadata"] =
            new JsonObject { ["description"] = "", ["tags"] = new JsonArray(), ["default_queue_type"] = "classic" },
    };

    /// <summary>Every durable queue is replicated, so a default type would only change which policies match.</summary>
    public static Task<bool> DeclareAsync(ManagementCall call, string name, Fields json) =>
        (json.Text("default_queue_type") ?? json.Child("metadata").Text("default_queue_type"))
            is null or "" or "undefined" or "classic"
            ? call.DeclareAsync(ExchangeOperations.DeclareHost, new(name))
            : throw ManagementErrors.Invalid(
                "default_queue_type is not supported; durable queues are replicated whatever their type");

    private static async Task DescribeAsync(ManagementCall call)
    {
        TopologyDefinitions all = await call.ListAsync();
        bool hasCounts = !call.Has("disable_stats");
        QueueSurvey survey = await QueueSurvey.RunAsync(call.Api, hasCounts ? all.Queues : []);
        ILookup<string, QueueDefinition> queues = all.Queues.ToLookup(each => each.VirtualHost);
        IClusterView cluster = call.Api.Services.Cluster;
        await (call.Host is null
            ? ResultList.WriteAsync(call, [.. all.VirtualHosts], each => each.Name, Describe)
            : call.RespondAsync(Describe(all.VirtualHosts[0])));

        // Every running broker serves every virtual host.
        JsonObject Describe(VirtualHostDefinition host) => Render(host)
            .With("cluster_state", new JsonObject(cluster.Image.Brokers.Keys.Order().Select(StateOf)))
            .With(hasCounts ? QueueStatistics.TotalOf(call, survey, queues[host.Name]) : null);

        KeyValuePair<string, JsonNode?> StateOf(BrokerId broker) =>
            new(ClusterRoutes.NodeOf(broker)!, cluster.IsAlive(broker) ? "running" : "nodedown");
    }

    private static async Task PutAsync(ManagementCall call)
    {
        Fields json = await call.ReadAsync();
        if (json.Flag("tracing"))
            throw ManagementErrors.Of(501, "not_supported", "tracing is not supported; use 'broker trace'");
        call.End(await DeclareAsync(call, call.Host!, json));
    }

    /// <summary>As in RabbitMQ, the queues are deleted too. If a protection refuses any step, none is taken.</summary>
    private static async Task DeleteAsync(ManagementCall call)
    {
        call.Api.RequireCluster(AclOperation.Alter);
        string host = (await call.ListAsync()).VirtualHosts[0].Name;
        if (host != VirtualHostDefinition.DefaultName)
        {
            ProposedChange deletion = new(ProposedChange.Delete, ProposedChange.VirtualHost, host);
            if ((await call.Api.RunAsync(ProtectionOperations.Review, new([deletion]))).Reviews[0].Refusal is { } cause)
                throw ManagementErrors.Invalid(cause);

            // This API's own list omits the queues of delayed exchanges.
            foreach (QueueDefinition queue in (await call.Api.RunAsync(ExchangeOperations.List, new(host))).Queues)
                await call.Api.RunAsync(ExchangeOperations.DeleteQueue, new(queue.Name, host, Force: true));
        }

        await call.DeleteAsync(ExchangeOperations.DeleteHost, new(host));
    }
}
