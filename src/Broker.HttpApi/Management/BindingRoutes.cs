using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.HttpApi.Management;

internal static class BindingRoutes
{
    private const string Between = "bindings/:vhost/e/:source/:type/:name";

    public static readonly ManagementRoute[] All =
    [
        new("GET", "bindings bindings/:vhost", call => RespondAsync(call, ListAsync(call))),
        new("GET", "queues/:vhost/:name/bindings", async call =>
            await ResultList.WriteAsync(call, WithDefaults(await call.ListQueueAsync()).ToArray(), Render)),
        new("GET", "exchanges/:vhost/:name/bindings/source", call =>
            RespondAsync(call, ListAsync(call, ExchangeRoutes.NameOf(call.Name)))),
        new("GET", "exchanges/:vhost/:name/bindings/destination", call =>
            RespondAsync(call, ListAsync(call, source: null, call.Name, BindingDefinition.Exchange))),
        new("GET", Between, call => RespondAsync(call, ListBetweenAsync(call))),
        new("POST", Between, BindAsync),
        new("GET", $"{Between}/:key", async call => await call.RespondAsync(Render(await FindAsync(call)))),
        new("DELETE", $"{Between}/:key", async call =>
            await call.DeleteAsync(ExchangeOperations.Unbind, await FindAsync(call))),
    ];

    /// <summary>Without the bindings to topics, which RabbitMQ's tools do not know.</summary>
    public static IEnumerable<BindingDefinition> Explicit(TopologyDefinitions all) =>
        all.Bindings.Where(each => each.DestinationType != BindingDefinition.Topic);

    private static IEnumerable<BindingDefinition> WithDefaults(TopologyDefinitions all) => all.Queues
        .Select(each => new BindingDefinition("", each.Name, BindingDefinition.Queue, each.Name, each.VirtualHost))
        .Concat(Explicit(all)).OrderBy(each => each.VirtualHost, StringComparer.Ordinal);

    /// <summary>Null selects every source, destination or type of destination.</summary>
    private static async Task<BindingDefinition[]> ListAsync(
        ManagementCall call, string? source = null, string? destination = null, string? type = null)
    {
        // Each queue has a binding of the default exchange.
        DefinitionKinds kinds = DefinitionKinds.Bindings | (source is null or "" ? DefinitionKinds.Queues : 0);
        return
        [
            .. WithDefaults(await call.ListAsync(kinds, destination, source))
                .Where(each => (type ?? each.DestinationType) == each.DestinationType),
        ];
    }

    private static Task<BindingDefinition[]> ListBetweenAsync(ManagementCall call) =>
        ListAsync(call, ExchangeRoutes.NameOf(call["source"]), call.Name, TypeOf(call));

    private static async Task RespondAsync(ManagementCall call, Task<BindingDefinition[]> bindings) =>
        await ResultList.WriteAsync(call, await bindings, Render);

    private static async Task<BindingDefinition> FindAsync(ManagementCall call) =>
        Array.Find(await ListBetweenAsync(call), each => IsKey(call["key"], KeyOf(each)))
        ?? throw ManagementErrors.NotFound();

    private static async Task BindAsync(ManagementCall call)
    {
        Fields json = await call.ReadAsync();
        BindingDefinition binding = new(
            ExchangeRoutes.NameOf(call["source"]), call.Name, TypeOf(call), json.Text("routing_key") ?? "", call.Host!,
            json.Table("arguments"));
        await call.DeclareAsync(ExchangeOperations.Bind, binding);
        call.Api.Http.Response.Headers.Location =
            $"{Uri.EscapeDataString(call.Name)}/{Uri.EscapeDataString(KeyOf(binding))}";
        call.End(isCreated: true);
    }

    private static string TypeOf(ManagementCall call) => call["type"] switch
    {
        "q" => BindingDefinition.Queue,
        "e" => BindingDefinition.Exchange,
        _ => throw ManagementErrors.NotFound(),
    };

    /// <summary>Some clients encode the key for the path, and others use it as it is.</summary>
    private static bool IsKey(string segment, string key) => segment == key || segment == Uri.UnescapeDataString(key);

    /// <summary>Identifies a binding among those with the same ends.</summary>
    private static string KeyOf(BindingDefinition binding)
    {
        string key = Uri.EscapeDataString(binding.RoutingKey).Replace("%20", "+").Replace("~", "%7E");
        if (binding.Arguments is null)
            return key == "" ? "~" : key;
        IEnumerable<string> arguments = RabbitJson.Of(binding.Arguments)
            .Select(each => $"{each.Key}={each.Value?.ToJsonString()}").Order(StringComparer.Ordinal);
        byte[] hash = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', arguments)));
        return $"{key}~{Base64Url.EncodeToString(hash.AsSpan(0, 6))}";
    }

    private static JsonObject Render(BindingDefinition binding) =>
        RabbitJson.Of(binding).With("properties_key", KeyOf(binding));
}
