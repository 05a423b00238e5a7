using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Broker.Protocol.Admin.Exchanges;
using static Broker.Chaos.Harness.Operators.Rules.DisplayedRules;

namespace Broker.Chaos.Harness.Operators.Rules;

/// <summary>
/// Derives a queue's rules from its arguments, policies and configs by "Which value applies" in policies.md, and
/// compares them with those that the broker displays.
/// </summary>
/// <param name="configs">The configs that steps have set, by the names of their rules. Null is a deleted one.</param>
internal sealed class RuleSources(
    QueueView queue, IReadOnlyList<PolicyDefinition> policies, IReadOnlyDictionary<string, string?> configs)
{
    public const long QuorumDeliveryLimit = 20;

    private bool IsQuorum => $"{Own("queue-type").FirstOrDefault()}" == "quorum";

    /// <summary>Describes the first difference; null if there is none.</summary>
    public string? Compare()
    {
        DisplayedRules shown = queue.Rules;
        foreach (string name in new[] { Ttl, Expires, Length, Bytes, DeliveryLimit, Window })
        {
            if (!LimitsOf(name).Contains(shown.Limit(name)))
                return Differs(name, $"{LimitsOf(name)[0]}");
        }

        // A queue is declared with an empty dead-letter topic. Without that config, it may have NAME.dlq.
        string? topic = configs.GetValueOrDefault(Topic, "");
        if (topic is not null && topic != "" != queue.HasDeadLetterTopic)
            return Differs(Topic, topic);
        if (!queue.HasDeadLetterTopic && TextOf(Exchange) != queue.Exchange)
            return Differs(Exchange, TextOf(Exchange));
        if (queue.Exchange is not null && TextOf(RoutingKey) != shown.Text(RoutingKey))
            return Differs(RoutingKey, TextOf(RoutingKey));

        // Clients request 'reject' by deleting the config. A length config alone has the topic's default overflow.
        string? overflow = configs.TryGetValue(Overflow, out string? set) ? set ?? "reject-publish"
            : configs.ContainsKey(Length) ? null
            : TextOf(Overflow) ?? DropHead;
        bool drops = overflow == DropHead;
        return overflow is not null && ((shown.Limit(Length) is not null && shown.LengthDrops != drops)
            || (shown.Limit(Bytes) is not null && shown.BytesDrop != drops))
            ? Differs(Overflow, overflow)
            : null;
    }

    private string Differs(string name, string? value) =>
        $"queue {queue.Name} should have {name} {(value is null or "" ? "off" : value)}, but shows {queue.Rules}";

    /// <summary>A deleted config lifts its rule until the policies change, so either value is valid.</summary>
    private long?[] LimitsOf(string name)
    {
        // An unlimited argument overrides the declaration's policy, but no other policy.
        var own = Own(name).Take(Own(name).Any() && Own(name).First().GetInt64() < 0 ? 1 : 2);
        long?[] given = [.. own.Concat(OfPolicies(name)).Select(each => AsLimit(each.GetInt64()))];
        long? lowest = given is [] && name == DeliveryLimit && IsQuorum ? QuorumDeliveryLimit : given.Min();
        return !configs.TryGetValue(name, out string? config) ? [lowest]
            : config is null ? [null, lowest]
            : config == "0" && name is Ttl or Window ? [null]
            : [AsLimit(long.Parse(config, CultureInfo.InvariantCulture))];
    }

    /// <summary>As in RabbitMQ, a quorum queue takes a policy's <c>reject-publish-dlx</c> for the default.</summary>
    private string? TextOf(string name) => name == Overflow && IsQuorum && OfPolicies(name).Any()
        ? $"{OfPolicies(name).First()}" == "reject-publish" ? "reject-publish" : DropHead
        : Own(name).Concat(OfPolicies(name)).Select(each => each.GetString()).FirstOrDefault();

    private IEnumerable<JsonElement> Own(string name) =>
        from table in new[] { queue.Definition.Arguments, queue.Definition.DeclaredPolicy ?? queue.Definition.Policy }
        where table?.ContainsKey($"x-{name}") == true
        select table[$"x-{name}"];

    /// <summary>The operator policy's value is first.</summary>
    private IEnumerable<JsonElement> OfPolicies(string name) =>
        from kind in policies.Where(Matches).GroupBy(each => each.IsOperator)
        orderby kind.Key descending
        let best = kind.OrderByDescending(each => each.Priority)
            .ThenBy(each => each.Name, StringComparer.Ordinal).First()
        where best.Definition.ContainsKey(name)
        select best.Definition[name];

    private bool Matches(PolicyDefinition policy) => Regex.IsMatch(queue.Name, policy.Pattern)
        && (IsQuorum || !policy.Definition.Keys.Any(key => key is DeliveryLimit or Strategy));
}
