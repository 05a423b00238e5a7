using Broker.Metadata.Fields;
using static Broker.Metadata.Exchanges.DeclarationRules;
using Rule = System.Func<Broker.Metadata.Fields.FieldValue, string?>;

namespace Broker.Metadata.Exchanges.Policies;

/// <summary>Validates policies, and selects those of a queue or exchange, as RabbitMQ 4.2 does. Pure.</summary>
internal static class PolicyRules
{
    public const string All = "all";
    public const string AlternateExchange = "alternate-exchange";

    /// <summary>A restored copy has this in its own arguments, so that it discards no messages.</summary>
    public const string ExemptArgument = "x-ignore-policies";

    public static readonly string[] Targets =
        [All, "queues", "classic_queues", "quorum_queues", "streams", Exchanges];

    private const string Exchanges = "exchanges";
    private const string Stream = "stream";

    /// <summary>Each key, the only queue type that has it, and whether an operator policy may have it.</summary>
    private static readonly Dictionary<string, (string? Type, bool IsOfOperators, Rule Check)> Effective = new()
    {
        [AlternateExchange] = (null, false, ShortText),
        ["consumer-timeout"] = (null, false, Number(0)),
        ["dead-letter-exchange"] = (null, false, ShortText),
        ["dead-letter-routing-key"] = (null, false, ShortText),
        ["dead-letter-strategy"] = (Quorum, false, Choice("at-most-once", "at-least-once")),
        ["deduplication-window"] = (null, false, Number(1, ShareConfigTable.MaxDeduplicationWindowMs)),
        ["delivery-limit"] = (Quorum, true, Number(long.MinValue)),
        ["expires"] = (null, true, Number(1)),
        ["max-length"] = (null, true, Number(0)),
        ["max-length-bytes"] = (null, true, Number(0)),
        ["message-ttl"] = (null, true, Number(0)),
        ["overflow"] = (null, true, Choice("drop-head", "reject-publish", "reject-publish-dlx")),
    };

    /// <summary>These tune RabbitMQ's storage and placement. Here they only affect which policy applies.</summary>
    private static readonly Dictionary<string, string?> Tuning = new()
    {
        ["ha-mode"] = Classic,
        ["ha-params"] = Classic,
        ["ha-promote-on-failure"] = Classic,
        ["ha-promote-on-shutdown"] = Classic,
        ["ha-sync-batch-size"] = null,
        ["ha-sync-mode"] = Classic,
        ["initial-cluster-size"] = Stream,
        ["max-age"] = Stream,
        ["max-in-memory-bytes"] = Quorum,
        ["max-in-memory-length"] = Quorum,
        ["queue-leader-locator"] = null,
        ["queue-master-locator"] = Classic,
        ["queue-mode"] = Classic,
        ["queue-version"] = null,
        ["stream-filter-size-bytes"] = null,
        ["stream-max-segment-size-bytes"] = Stream,
        ["target-group-size"] = Quorum,
    };

    /// <summary>The starts of the tuning keys that an operator policy may have.</summary>
    private static readonly string[] OfOperators = ["ha-", "max-in-memory-", "queue-version", "target-group-size"];

    /// <summary>The arguments for which a policy can have an effective value.</summary>
    public static IEnumerable<string> QueueArguments =>
        Effective.Keys.Where(key => key != AlternateExchange).Order(StringComparer.Ordinal).Select(key => $"x-{key}");

    public static bool HasEffect(string key) => Effective.ContainsKey(key);

    public static bool IsKnown(string key) => HasEffect(key) || Tuning.ContainsKey(key);

    /// <summary>Why the value of a known key is invalid, or null.</summary>
    public static string? CheckValue(string key, FieldValue value) =>
        Effective.TryGetValue(key, out var known) ? known.Check(value) : null;

    /// <summary>Why a policy is invalid, or null.</summary>
    public static string? Check(PolicyDeclaration policy) =>
        (policy.Name == "" ? "it needs a name" : CheckSizes(policy.Definition, policy.Name))
        ?? (Targets.Contains(policy.ApplyTo) ? null : $"apply-to must be one of {string.Join(", ", Targets)}")
        ?? policy.Definition.Fields.Select(each => Check(each.Name, each.Value, policy.IsOperator))
            .FirstOrDefault(problem => problem is not null)
        ?? PolicyPattern.Check(policy.Pattern);

    /// <param name="policies">Those of the resource's virtual host.</param>
    /// <param name="resource">A queue or an exchange.</param>
    public static AppliedPolicies? Select(
        IEnumerable<PolicyDeclaration> policies, TopologyRecord resource, PolicyFilter? filter = null)
    {
        (PolicyDeclaration? own, PolicyDeclaration? ofOperator) = (null, null);
        foreach (PolicyDeclaration policy in policies)
        {
            ref PolicyDeclaration? best = ref policy.IsOperator ? ref ofOperator : ref own;
            if (Outranks(policy, best) && Matches(policy, resource) && filter?.Invoke(policy, resource) != false)
                best = policy;
        }

        return AppliedPolicies.Of(own, ofOperator);
    }

    /// <summary>One key that a queue's type lacks skips the whole policy.</summary>
    public static bool Matches(PolicyDeclaration policy, TopologyRecord resource) => resource switch
    {
        ExchangeDeclaration exchange => policy.ApplyTo is All or Exchanges && exchange.Name != ""
            && PolicyPattern.Matches(policy.Pattern, exchange.Name),
        QueueDeclaration queue => PolicyPattern.Matches(policy.Pattern, queue.Name) && !queue.Kind.RoutesWhenDue
            && queue.Policy[ExemptArgument].IsMissing && queue.Settings.Type is var type
            && (policy.ApplyTo is All or "queues" || policy.ApplyTo == $"{type}_queues")
            && policy.Definition.Fields.All(each => (TypeOf(each.Name) ?? type) == type),
        _ => false,
    };

    public static bool DependsOnType(PolicyDeclaration policy) =>
        policy.ApplyTo is $"{Classic}_queues" or $"{Quorum}_queues" || (policy.ApplyTo is All or "queues"
            && policy.Definition.Fields.Any(each => TypeOf(each.Name) is Classic or Quorum));

    private static bool Outranks(PolicyDeclaration policy, PolicyDeclaration? other) =>
        other is null || policy.Priority > other.Priority
        || (policy.Priority == other.Priority && string.CompareOrdinal(policy.Name, other.Name) < 0);

    private static string? TypeOf(string key) =>
        Effective.TryGetValue(key, out var known) ? known.Type : Tuning.GetValueOrDefault(key);

    private static string? Check(string key, FieldValue value, bool isOperator)
    {
        if (Tuning.ContainsKey(key)
            && (!isOperator || OfOperators.Any(start => key.StartsWith(start, StringComparison.Ordinal))))
        {
            return null;
        }

        if (Effective.TryGetValue(key, out var known) && (known.IsOfOperators || !isOperator))
            return known.Check(value) is { } problem ? $"invalid '{key}': {problem}" : null;
        if (key is ['x', '-', .. var bare] && IsKnown(bare))
            return $"write '{key}' as '{bare}'";
        IEnumerable<string> keys = Effective.Keys.Where(each => Effective[each].IsOfOperators || !isOperator);
        return $"it cannot have the key '{key}'; use {string.Join(", ", keys.Order(StringComparer.Ordinal))}";
    }
}
