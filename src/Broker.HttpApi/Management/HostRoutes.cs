using System.Text.Json.Nodes;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Controller;
using Broker.Server.Security;

namespace Broker.HttpApi.Management;

internal static class HostRoutes
{
    public static readonly ManagementRoute[] All =
    [
        new("GET", "vhosts vhosts/:vhost", DescribeAsync),
        new("PUT", "vhosts/:vhost", PutAsync),
        new("DELETE", "vhosts/:vhost", DeleteAsync),
    ];

    public static JsonObject Render(VirtualHostDefinition host) => SettingsOf(host).With("name", host.Name)
        .With("tracing", false).With("protected_from_deletion", false).With("metadata", SettingsOf(host));

    /// <summary>A missing description or list of tags is empty, as in RabbitMQ. A missing type stays.</summary>
    /// <param name="sources">The first one that has a setting decides it.</param>
    public static VirtualHostDefinition Parse(string name, params Fields[] sources) => new(name)
    {
        DefaultQueueType = sources.Select(each => each.Text("default_queue_type") ?? each.Text("defaultqueuetype"))
            .FirstOrDefault(type => type is not (null or "" or "undefined")),
        Description = sources.Select(each => each.Text("description")).FirstOrDefault(text => text is not null) ?? "",
        Tags = sources.Select(each => each.Words("tags")).FirstOrDefault(tags => tags is not null) ?? [],
    };

    public static string TypeOf(VirtualHostDefinition host) => host.DefaultQueueType ?? "classic";

    private static JsonObject SettingsOf(VirtualHostDefinition host) => new()
    {
        ["description"] = host.Description ?? "",
        ["tags"] = new JsonArray([.. (host.Tags ?? []).Select(tag => JsonValue.Create(tag))]),
        ["default_queue_type"] = TypeOf(host),
    };

    private static async Task DescribeAsync(ManagementCall call)
    {
        bool hasCounts = !call.Has("disable_stats");
        TopologyDefinitions all = await call.ListAsync(hasCounts ? DefinitionKinds.Queues : DefinitionKinds.None);
        QueueSurvey survey = await QueueSurvey.RunAsync(call.Api, all.Queues);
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
        VirtualHostDefinition host = Parse(call.Host!, json, json.Child("metadata"));
        bool existed = call.Api.Services.Cluster.Image.Topology.Hosts.ContainsKey(host.Name);
        call.End(await call.DeclareAsync(ExchangeOperations.DeclareHost, host) && !existed);
    }

    /// <summary>As in RabbitMQ, the queues are deleted too. If a protection refuses any step, none is taken.</summary>
    private static async Task DeleteAsync(ManagementCall call)
    {
        call.Api.RequireCluster(AclOperation.Alter);
        string host = (await call.ListAsync(DefinitionKinds.None)).VirtualHosts[0].Name;
        if (host != VirtualHostDefinition.DefaultName)
        {
            ProposedChange deletion = new(ProposedChange.Delete, ProposedChange.VirtualHost, host);
            if ((await call.Api.RunAsync(ProtectionOperations.Review, new([deletion]))).Reviews[0].Refusal is { } cause)
                throw ManagementErrors.Invalid(ProtectionVisibility.WithoutCommands(cause));

            // This API's own list omits the queues of delayed exchanges.
            foreach (QueueDefinition queue in (await call.Api.RunAsync(ExchangeOperations.List, new(host))).Queues)
                await call.Api.RunAsync(ExchangeOperations.DeleteQueue, new(queue.Name, host, Force: true));
        }

        await call.DeleteAsync(ExchangeOperations.DeleteHost, new(host));
    }
}
