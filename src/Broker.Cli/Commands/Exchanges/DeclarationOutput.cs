using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Protocol.Admin.Exchanges;
using Broker.Workflows.Setup.Files;

namespace Broker.Cli.Commands.Exchanges;

/// <summary>Exchanges, declared queues and bindings as tables and as JSON.</summary>
internal static class DeclarationOutput
{
    public static Result OfCreation(string subject, bool isNew) =>
        new(new JsonObject { ["created"] = isNew }, isNew ? $"created {subject}" : $"{subject} already exists");

    /// <summary>Returns the exit code: a typo must not look like a deletion.</summary>
    public static int PrintDeletion(ParseResult parsed, string subject, bool existed, params string[] discards)
    {
        parsed.PrintResult(
            new() { ["removed"] = existed, ["discards"] = discards.ToJson() },
            existed ? [$"deleted {subject}", .. discards.Select(loss => $"DISCARDS DATA: {loss}")] : []);
        if (!existed)
            Console.Error.WriteLine($"broker: {subject} does not exist; see 'broker vhost list' and 'describe'");
        return existed ? 0 : 1;
    }

    public static JsonObject JsonOfExchange(ExchangeDefinition exchange) => new()
    {
        ["virtualHost"] = exchange.VirtualHost,
        ["name"] = exchange.Name,
        ["type"] = exchange.Type,
        ["durable"] = exchange.Durable,
        ["autoDelete"] = exchange.AutoDelete,
        ["internal"] = exchange.Internal,
        ["arguments"] = Json.OfArguments(exchange.Arguments),
        ["appliedPolicies"] = NamesOf(exchange.AppliedPolicies).ToJson(),
        ["rates"] = exchange.Rates is var (published, routed, unroutable)
            ? new JsonObject { ["published"] = published, ["routed"] = routed, ["unroutable"] = unroutable }
            : null,
    };

    public static JsonObject JsonOfQueue(QueueDefinition queue) => new()
    {
        ["name"] = queue.Name,
        ["topic"] = queue.Topic,
        ["owner"] = queue.Owner,
        ["durable"] = queue.Durable,
        ["autoDelete"] = queue.AutoDelete,
        ["exclusive"] = queue.Exclusive,
        ["arguments"] = Json.OfArguments(queue.Arguments),
        ["policy"] = Json.OfArguments(queue.Policy),
        ["declaredPolicy"] = Json.OfArguments(queue.DeclaredPolicy ?? queue.Policy),
        ["appliedPolicies"] = NamesOf(queue.AppliedPolicies).ToJson(),
    };

    public static JsonObject JsonOfBinding(BindingDefinition binding) => new()
    {
        ["source"] = binding.Source,
        ["destinationType"] = binding.DestinationType,
        ["destination"] = binding.Destination,
        ["routingKey"] = binding.RoutingKey,
        ["arguments"] = Json.OfArguments(binding.Arguments),
    };

    public static TextTable TableOfExchanges(IEnumerable<ExchangeDefinition> exchanges) => new(
        ["VHOST", "EXCHANGE", "TYPE", "FLAGS", "ARGUMENTS"],
        exchanges.Select(string[] (each) =>
        [
            each.VirtualHost, each.Name, each.Type,
            Flags(("durable", each.Durable), ("auto-delete", each.AutoDelete), ("internal", each.Internal)),
            Text(each.Arguments),
        ]));

    public static TextTable TableOfRates(IEnumerable<ExchangeDefinition> exchanges) => new(
        ["VHOST", "EXCHANGE", "TYPE", "PUBLISHED/S", "ROUTED/S", "UNROUTABLE/S"],
        exchanges.Select(string[] (each) =>
        [
            each.VirtualHost, each.Name, each.Type, Rate(each.Rates?.Published), Rate(each.Rates?.Routed),
            Rate(each.Rates?.Unroutable),
        ]));

    public static TextTable TableOfQueues(IEnumerable<QueueDefinition> queues) => new(
        ["QUEUE", "STORED IN", "FLAGS", "ARGUMENTS", "POLICY"],
        queues.Select(string[] (each) =>
        [
            each.Name, each.Topic ?? $"memory of broker {each.Owner}",
            Flags(("durable", each.Durable), ("auto-delete", each.AutoDelete), ("exclusive", each.Exclusive)),
            Text(each.Arguments),
            string.Join(',', NamesOf(each.AppliedPolicies).Append(ArgumentTable.Format(each.Policy)).OfType<string>()
                .DefaultIfEmpty("-")),
        ]));

    public static TextTable TableOfBindings(IEnumerable<BindingDefinition> bindings) => new(
        ["SOURCE", "TO", "DESTINATION", "ROUTING KEY", "ARGUMENTS"],
        bindings.Select(string[] (each) =>
            [each.Source, each.DestinationType, each.Destination, each.RoutingKey, Text(each.Arguments)]));

    private static IEnumerable<string> NamesOf(PolicyStatus? applied) =>
        new[] { applied?.Policy, applied?.OperatorPolicy }.OfType<string>();

    private static string Rate(double? value) => value?.ToString("0.#", CultureInfo.InvariantCulture) ?? "-";

    private static string Text(IReadOnlyDictionary<string, JsonElement>? table) => ArgumentTable.Format(table) ?? "-";

    private static string Flags(params (string Name, bool IsSet)[] flags) =>
        string.Join(',', flags.Where(flag => flag.IsSet).Select(flag => flag.Name).DefaultIfEmpty("-"));
}
