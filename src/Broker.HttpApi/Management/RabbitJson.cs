using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.Protocol.Admin.Exchanges;

namespace Broker.HttpApi.Management;

/// <summary>Translates definitions from and to the JSON that RabbitMQ's routes and definitions files share.</summary>
internal static class RabbitJson
{
    public const string QueueType = "x-queue-type";

    public static JsonObject Of(ExchangeDefinition exchange) => new()
    {
        ["name"] = exchange.Name,
        ["vhost"] = exchange.VirtualHost,
        ["type"] = exchange.Type,
        ["durable"] = exchange.Durable,
        ["auto_delete"] = exchange.AutoDelete,
        ["internal"] = exchange.Internal,
        ["arguments"] = Of(exchange.Arguments),
    };

    public static JsonObject Of(QueueDefinition queue) => new()
    {
        ["name"] = queue.Name,
        ["vhost"] = queue.VirtualHost,
        ["durable"] = queue.Durable,
        ["auto_delete"] = queue.AutoDelete,
        ["arguments"] = With(Of(queue.Arguments), QueueType, TypeOf(queue)),
    };

    public static JsonObject Of(BindingDefinition binding) => new()
    {
        ["source"] = binding.Source,
        ["vhost"] = binding.VirtualHost,
        ["destination"] = binding.Destination,
        ["destination_type"] = binding.DestinationType,
        ["routing_key"] = binding.RoutingKey,
        ["arguments"] = Of(binding.Arguments),
    };

    public static JsonObject Of(PolicyDefinition policy) => new()
    {
        ["vhost"] = policy.VirtualHost,
        ["name"] = policy.Name,
        ["pattern"] = policy.Pattern,
        ["apply-to"] = policy.ApplyTo,
        ["definition"] = Of(policy.Definition),
        ["priority"] = policy.Priority,
    };

    public static JsonObject Of(IReadOnlyDictionary<string, JsonElement>? table) =>
        new(table?.Select(each => KeyValuePair.Create(each.Key, JsonNode.Parse(each.Value.GetRawText()))) ?? []);

    /// <summary>Adds a member, unless the value is null.</summary>
    public static JsonObject With(this JsonObject json, string key, JsonNode? value)
    {
        if (value is not null)
            json[key] = value;
        return json;
    }

    public static JsonObject With(this JsonObject json, PolicyStatus? policies) =>
        json.With("policy", policies?.Policy).With("operator_policy", policies?.OperatorPolicy);

    public static string TypeOf(QueueDefinition queue) =>
        new[] { queue.Arguments, queue.Policy }.Any(each => $"{each?.GetValueOrDefault(QueueType)}" == "quorum")
            ? "quorum"
            : "classic";

    /// <param name="isDurable">The default, which differs between the routes and a definitions file.</param>
    public static ExchangeDefinition ToExchange(Fields json, string host, string name, bool isDurable) => new(
        name, json.Text("type") ?? "direct", host, json.Flag("durable", isDurable), json.Flag("auto_delete"),
        json.Flag("internal"), json.Table("arguments"));

    public static QueueDefinition ToQueue(Fields json, string host, string name, bool isDurable) =>
        new(name, host, json.Flag("durable", isDurable), json.Flag("auto_delete"), json.Table("arguments"));

    public static PolicyDefinition ToPolicy(Fields json, string host, string name, bool isOperator) => new(
        name, json.Required("pattern"),
        json.Table("definition") ?? throw ManagementErrors.Invalid("no policy provided"),
        host, json.Text("apply-to") ?? "all", json.Number("priority"), isOperator);
}
