using System.Text.Json;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Fields;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Configuration;
using static Broker.Metadata.RuleResolver;

namespace Broker.Server.Exchanges.Admin;

/// <summary>Writes the resolved rules of a queue or exchange with the names and values of a policy.</summary>
internal static class RuleListing
{
    private const long Unlimited = -1;

    public static PolicyStatus? StatusOf(AppliedPolicies? applied) => applied is null
        ? null
        : new(applied.Policy?.Name, applied.Operator?.Name, FieldJson.FromTable(applied.Definition) ?? []);

    public static EffectiveSetting[]? Of(ExchangeDeclaration exchange) => exchange.Alternate is { } name
        ? [Describe(PolicyRules.AlternateExchange, FieldValue.Of(name), SourceOfAlternate(exchange))]
        : null;

    public static EffectiveSetting[]? Of(QueueImage queue, ShareGroupOptions options)
    {
        QueueRules rules = options.For(queue);
        bool usesExchange = rules.UsesDeadLetterExchange || rules.OfRefused == Overflow.DeadLetterRefused;
        (string overflow, Overflow action) =
            rules.MaxLength is null ? (BytesOverflow, rules.BytesOverflow) : (LengthOverflow, rules.LengthOverflow);
        bool hasTwo = rules.MaxBytes is not null && NameOf(rules.BytesOverflow) != NameOf(action);
        int deliveries = rules.DeliveryCountLimit;
        EffectiveSetting?[] all =
        [
            Number(ConsumerTimeout, Positive((long?)rules.ConsumerTimeout?.TotalMilliseconds)),
            Text(Exchange, usesExchange ? rules.DeadLetterExchange : null),
            Text(RoutingKey, usesExchange ? rules.DeadLetterRoutingKey : null),
            queue.SourceOf(Strategy) == default
                ? null
                : Text(Strategy, rules.KeepsUnrouted ? "at-least-once" : "at-most-once"),
            rules.DeadLetterTopic is { } topic
                ? Describe(
                    "dead-letter-topic", FieldValue.Of(topic),
                    new(RuleSourceKind.Config, ShareConfigTable.DeadLetterTopic))
                : null,
            Number(Deduplication, Positive(rules.DeduplicationWindowMs)),

            // The rule includes the first delivery, and a delivery count has 15 bits.
            Number(DeliveryLimit, deliveries == int.MaxValue ? null : Math.Min(deliveries, short.MaxValue) - 1),
            Number(Expiry, rules.ExpiresMs),
            Number(Length, rules.MaxLength),
            Number(Bytes, rules.MaxBytes),
            hasTwo ? Text(BytesOverflow, NameOf(rules.BytesOverflow)) : null,
            Number(Ttl, rules.TtlMs),
            queue.SourceOf(overflow) == default && action == Overflow.DropOldest
                ? null
                : Text(overflow, NameOf(action))! with { Name = AppliedPolicies.KeyOf(LengthOverflow) },
        ];
        return all.OfType<EffectiveSetting>().ToArray() is [_, ..] set ? set : null;

        static long? Positive(long? number) => number > 0 ? number : null;

        EffectiveSetting? Number(string rule, long? value) => value is null && queue.SourceOf(rule) == default
            ? null
            : Describe(AppliedPolicies.KeyOf(rule), FieldValue.Of(value ?? Unlimited), queue.SourceOf(rule));

        EffectiveSetting? Text(string rule, string? value) =>
            value is null ? null : Describe(AppliedPolicies.KeyOf(rule), FieldValue.Of(value), queue.SourceOf(rule));
    }

    private static string NameOf(Overflow overflow) => overflow switch
    {
        Overflow.DropOldest => "drop-head",
        Overflow.DeadLetterRefused => "reject-publish-dlx",
        _ => "reject-publish",
    };

    private static EffectiveSetting Describe(string name, FieldValue value, RuleSource source) => new(
        name,
        JsonOf(value),
        source.Kind switch
        {
            RuleSourceKind.Argument => EffectiveSetting.Argument,
            RuleSourceKind.Declaration => EffectiveSetting.Declaration,
            RuleSourceKind.Policy => EffectiveSetting.Policy,
            RuleSourceKind.OperatorPolicy => EffectiveSetting.OperatorPolicy,
            RuleSourceKind.Config => EffectiveSetting.Config,
            _ => EffectiveSetting.Default,
        },
        source.Name);

    private static JsonElement JsonOf(FieldValue value) => FieldJson.FromTable(FieldTable.Of(("", value)))![""];
}
