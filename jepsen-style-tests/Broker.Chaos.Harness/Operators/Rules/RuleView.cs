using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Chaos.Harness.Operators.Rules;

/// <param name="Messages">The oldest is first.</param>
internal sealed record QueueView(QueueDefinition Definition, List<QueuedMessage> Messages, bool IsProtected)
{
    public string Name => Definition.Name;

    public DisplayedRules Rules { get; } = new(Definition.Settings ?? []);

    public bool IsTransient => Definition.Topic is null;

    public bool HoldsDelays => Definition.DelayedExchange is not null;

    /// <summary>Where its dead letters go, or its delayed messages once they are due. A topic comes first.</summary>
    public string? Exchange =>
        Definition.DelayedExchange ?? (HasDeadLetterTopic ? null : Rules.Text(DisplayedRules.Exchange));

    public bool HasDeadLetterTopic => Rules.Text(DisplayedRules.Topic) is { Length: > 0 };

    public bool Forwards => Exchange is not null || HasDeadLetterTopic;

    /// <summary>
    /// Dead letters also wait for a dead-letter topic that does not exist. A delayed message waits if it is mandatory,
    /// as those of the admin operation are.
    /// </summary>
    public bool KeepsUnrouted =>
        HoldsDelays || IsProtected || HasDeadLetterTopic || Rules.Text(DisplayedRules.Strategy) == "at-least-once";

    public bool Has(int id) => Messages.Exists(each => each.Id == id);
}

/// <summary>One virtual host as the tools show it, and the routes that follow from that by the manual.</summary>
/// <param name="Began">When the reading began.</param>
/// <param name="Ended">When the reading ended.</param>
internal sealed record RuleView(
    TopologyDefinitions Topology, QueueView[] Queues, Protection[] Protections, DateTimeOffset Began,
    DateTimeOffset Ended)
{
    /// <summary>A queue without rules that no step removes. Steps use it as their dead-letter topic.</summary>
    public const string Sink = "sink";

    public const string DelayedType = "x-delayed-message";

    /// <summary>All routing keys. They are names of queues, so the default exchange routes them too.</summary>
    public static string[] Keys { get; } = ["a", "b"];

    /// <summary>The messages in each topic <c>NAME.dlq</c> that exists, by its queue's name.</summary>
    public Dictionary<string, int[]> Parked { get; } = [];

    public QueueView? this[string name] => Array.Find(Queues, each => each.Name == name);

    public ExchangeDefinition? FindExchange(string name) => Topology.Exchanges.FirstOrDefault(e => e.Name == name);

    public QueueView? DelayQueueOf(string exchange) =>
        Array.Find(Queues, each => each.Definition.DelayedExchange == exchange);

    /// <summary>The queues that get a message without a delay.</summary>
    public string[] Route(string exchange, string key) => exchange == ""
        ? this[key] is null ? [] : [key]
        : [.. Route(exchange, key, []).Distinct()];

    /// <summary>The queues that get a dead letter or a due message of this queue.</summary>
    public string[] Forward(QueueView source, string key) => source.Exchange is { } exchange
        ? Route(exchange, source.Rules.Text(DisplayedRules.RoutingKey) ?? key)
        : source.Rules.Text(DisplayedRules.Topic) is { } topic
            ? [.. Queues.Where(each => each.Definition.Topic == topic).Select(each => each.Name)]
            : [];

    private List<string> Route(string name, string key, HashSet<string> visited)
    {
        if (FindExchange(name) is not { } exchange || !visited.Add(name))
            return [];

        string type = exchange.Type == DelayedType ? $"{exchange.Arguments!["x-delayed-type"]}" : exchange.Type;
        BindingDefinition[] matching =
        [
            .. Topology.Bindings.Where(each => each.Source == name
                && (type == "fanout" || each.RoutingKey == key || (type, each.RoutingKey) is ("topic", "#"))),
        ];
        if (matching is [] && new DisplayedRules(exchange.Settings ?? []).Text("alternate-exchange") is { } alternate)
            return Route(alternate, key, visited);
        return
        [
            .. matching.SelectMany(each => each.DestinationType == BindingDefinition.Exchange
                ? Route(each.Destination, key, visited)
                : [each.Destination]),
        ];
    }
}
