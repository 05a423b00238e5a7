using System.Text.Json.Nodes;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.HttpApi.Management;

internal static class HostRoutes
{
    public static readonly ManagementRoute[] All =
    [
        new("GET", "vhosts", async call =>
            await ResultList.WriteAsync(call, [.. (await call.ListAsync()).VirtualHosts], each => each.Name, Render)),
        new("GET", "vhosts/:vhost", async call =>
            await call.RespondAsync(Render((await call.ListAsync()).VirtualHosts[0]))),
        new("PUT", "vhosts/:vhost", async call =>
            call.End(await DeclareAsync(call, call.Host!, await call.ReadAsync()))),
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

    /// <summary>As in RabbitMQ, the queues are deleted too. If one is protected, nothing is.</summary>
    private static async Task DeleteAsync(ManagementCall call)
    {
        call.Api.RequireCluster(AclOperation.Alter);
        TopologyDefinitions all = await call.ListAsync();
        IReadOnlyList<QueueDefinition> queues = call.Host == VirtualHostDefinition.DefaultName ? [] : all.Queues;
        foreach (string topic in queues.Select(each => each.Topic).OfType<string>())
        {
            if (ProtectedNames.RefuseDeletion(call.Api.Services.Cluster.Image, topic) is { } refusal)
                throw ManagementErrors.Invalid(refusal.Message);
        }

        foreach (QueueDefinition queue in queues)
            await call.Api.RunAsync(ExchangeOperations.DeleteQueue, new(queue.Name, queue.VirtualHost, Force: true));
        await call.DeleteAsync(ExchangeOperations.DeleteHost, new(call.Host!));
    }
}
