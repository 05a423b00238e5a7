using System.Text.Json.Nodes;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Access;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Security;

namespace Broker.HttpApi.Management;

/// <summary>Exports and imports definitions, apart from users and permissions, which have another form here.</summary>
internal static class DefinitionRoutes
{
    public static readonly ManagementRoute[] All =
    [
        new("GET", "definitions definitions/:vhost", ExportAsync),
        new("POST", "definitions definitions/:vhost", ImportAsync),
    ];

    private const string OperatorPolicy = "operator_policy";

    /// <summary>A queue's <see cref="QueueDefinition.Policy"/>. RabbitMQ has no such field.</summary>
    private const string QueuePolicy = "queue_policy";

    private const int Concurrency = 8;

    /// <summary>
    /// Typed clients require them. They are empty, because an entry without its password hash would remove that user's
    /// password from a RabbitMQ that imports the file.
    /// </summary>
    private static readonly string[] AccessSections = ["users", "permissions", "topic_permissions"];

    private static async Task ExportAsync(ManagementCall call)
    {
        TopologyDefinitions all = await call.ListAsync(DefinitionKinds.All);
        QueueDefinition[] queues =
            [.. all.Queues.Where(each => each.Owner is null && !TopologyNames.IsReserved(each.Name))];
        var omitted = all.Queues.Except(queues).Select(each => (each.VirtualHost, each.Name)).ToHashSet();
        string version = ClusterRoutes.VersionOf(call);
        JsonObject head = new()
        {
            ["rabbit_version"] = version,
            ["rabbitmq_version"] = version,
            ["product_name"] = ClusterRoutes.ProductName,
            ["product_version"] = version,
        };

        // The key keeps `broker apply --prune` from deleting what this user cannot see.
        if (call.Host is null && await HidesAnyAsync(call))
            head["partial_export"] = true;
        JsonObject clusterName = new() { ["name"] = "cluster_name", ["value"] = ClusterRoutes.ClusterNameOf(call) };
        (string Key, IEnumerable<JsonObject> Items)[] sections =
        [
            ("parameters", PolicyRoutes.Of(all, isOperator: true).Select(ToParameter)),
            ("policies", PolicyRoutes.Of(all, isOperator: false).Select(RabbitJson.Of)),
            ("queues", queues.Select(each => RabbitJson.Of(each).With(QueuePolicy, OwnPolicyOf(each)))),
            ("exchanges", all.Exchanges.Where(each => !each.IsBuiltIn).Select(RabbitJson.Of)),
            ("bindings", BindingRoutes.Explicit(all).Where(each => each.DestinationType != BindingDefinition.Queue
                || !omitted.Contains((each.VirtualHost, each.Destination))).Select(RabbitJson.Of)),
        ];
        await (call.Host is { } host
            ? ResultList.WriteSectionsAsync(
                call, head.With("original_vhost_name", host),
                [.. sections.Select(each => (each.Key, each.Items.Select(item => Without(item, "vhost"))))])
            : ResultList.WriteSectionsAsync(
                call, head,
                [
                    .. AccessSections.Select(key => (key, Enumerable.Empty<JsonObject>())),
                    ("vhosts", all.VirtualHosts.Select(HostRoutes.Render)), ("global_parameters", [clusterName]),
                    .. sections,
                ]));
    }

    private static async Task<bool> HidesAnyAsync(ManagementCall call) =>
        ((await call.Api.RunAsync(AccessOperations.DescribeVisibility, new([]))).Hidden
            & ~(ListedKinds.Topics | ListedKinds.Groups | ListedKinds.Teams)) != ListedKinds.None;

    // The queue's type is exported among its arguments.
    private static JsonObject? OwnPolicyOf(QueueDefinition queue) =>
        Without(RabbitJson.Of(queue.DeclaredPolicy ?? queue.Policy), RabbitJson.QueueType) is { Count: > 0 } policy
            ? policy
            : null;

    private static JsonObject ToParameter(PolicyDefinition policy) => new()
    {
        ["component"] = OperatorPolicy,
        ["vhost"] = policy.VirtualHost,
        ["name"] = policy.Name,
        ["value"] = Without(Without(RabbitJson.Of(policy), "vhost"), "name"),
    };

    private static JsonObject Without(JsonObject json, string key)
    {
        json.Remove(key);
        return json;
    }

    /// <summary>It reads the whole file before the first change. A failed import can be repeated.</summary>
    private static async Task ImportAsync(ManagementCall call)
    {
        Fields file = await call.ReadAsync();
        if (Array.Find(AccessSections, key => file.List(key) is not []) is { } section)
            throw ManagementErrors.Invalid($"'{section}' is not supported here; import the file with `broker apply`");

        VirtualHostDefinition[] hosts = call.Host is not null
            ? []
            : [.. file.List("vhosts").Select(each => HostRoutes.Parse(NameOf(each), each.Child("metadata"), each))];
        PolicyDefinition[] policies =
        [
            .. file.List("policies").Select(each => RabbitJson.ToPolicy(each, HostOf(each), NameOf(each), false)),
            .. file.List("parameters").Select(each => each.Required("component") is OperatorPolicy
                ? RabbitJson.ToPolicy(each.Child("value"), HostOf(each), NameOf(each), isOperator: true)
                : throw ManagementErrors.Invalid($"the parameter '{NameOf(each)}' is not supported")),
        ];
        ExchangeDefinition[] exchanges =
        [
            .. file.List("exchanges").Where(each => NameOf(each) != "" && !TopologyNames.IsReserved(NameOf(each)))
                .Select(each => RabbitJson.ToExchange(each, HostOf(each), NameOf(each), isDurable: true)),
        ];
        QueueDefinition[] queues =
        [
            .. file.List("queues").Select(each =>
                RabbitJson.ToQueue(each, HostOf(each), NameOf(each), true) with { Policy = each.Table(QueuePolicy) }),
        ];
        BindingDefinition[] bindings =
        [
            .. file.List("bindings").Where(each => each.Required("source") != "").Select(each => new BindingDefinition(
                each.Required("source"), each.Required("destination"), each.Required("destination_type"),
                each.Text("routing_key") ?? "", HostOf(each), each.Table("arguments"))),
        ];

        // Only an operator may declare a virtual host. Another user's import needs it, but not its description or tags.
        var types = (await call.ListAsync(DefinitionKinds.None)).VirtualHosts
            .ToDictionary(each => each.Name, HostRoutes.TypeOf);
        bool mayAlter = call.Api.Services.Authorizer.Allows(call.Api.Context, AclOperation.Alter, Resource.Cluster);
        foreach (VirtualHostDefinition host in hosts)
        {
            if (mayAlter || !types.TryGetValue(host.Name, out string? type) || (host.DefaultQueueType ?? type) != type)
                await call.DeclareAsync(ExchangeOperations.DeclareHost, host);
        }

        if (policies is not [])
            await call.Api.RunAsync(ExchangeOperations.ChangePolicies, new(policies, []));
        await DeclareAllAsync(exchanges, each => call.DeclareAsync(ExchangeOperations.Declare, each));
        await DeclareAllAsync(queues, each => call.DeclareAsync(ExchangeOperations.DeclareQueue, each));
        await DeclareAllAsync(bindings, each => call.DeclareAsync(ExchangeOperations.Bind, each));
        call.End(isCreated: false);

        string HostOf(Fields entry) => call.Host ?? entry.Required("vhost");

        static string NameOf(Fields entry) => entry.Required("name");

        static async Task DeclareAllAsync<T>(T[] all, Func<T, Task<bool>> declare)
        {
            foreach (T[] some in all.Chunk(Concurrency))
                await Task.WhenAll(some.Select(declare));
        }
    }
}
