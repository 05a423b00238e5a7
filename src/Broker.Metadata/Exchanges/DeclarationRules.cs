using System.Text;
using Broker.Metadata.Fields;
using Broker.Model;
using Rule = System.Func<Broker.Metadata.Fields.FieldValue, string?>;

namespace Broker.Metadata.Exchanges;

/// <summary>
/// Validates declarations and compares repeated ones. Each method returns the text of a PRECONDITION_FAILED, or null.
/// An argument that RabbitMQ does not know either is stored and has no effect.
/// </summary>
internal static class DeclarationRules
{
    public const int MaxArgumentBytes = 16 << 10;

    internal const string Classic = "classic";
    internal const string Quorum = "quorum";

    private const long TenYearsMs = 315_360_000_000;
    private const string Stream = "stream";

    /// <summary>The arguments that a repeated declaration must match, and the only queue type that has each.</summary>
    private static readonly (string Name, string? Type, Rule Check)[] QueueRules =
    [
        ("x-expires", null, Number(1, TenYearsMs)),
        ("x-message-ttl", null, Number(0, TenYearsMs)),
        ("x-dead-letter-exchange", null, ShortText),
        ("x-dead-letter-routing-key", null, ShortText),
        ("x-max-length", null, Number(0)),
        ("x-max-length-bytes", null, Number(0)),
        ("x-max-priority", Classic, Number(0, byte.MaxValue)),
        ("x-overflow", null, Choice("drop-head", "reject-publish", "reject-publish-dlx")),
        ("x-single-active-consumer", null, value => value.AsBool is null ? "expected a boolean" : null),
        ("x-delivery-limit", Quorum, Number(long.MinValue)),
        ("x-dead-letter-strategy", Quorum, Choice("at-most-once", "at-least-once")),
        (QueueArguments.DeduplicationWindow, null, Number(1, ShareConfigTable.MaxDeduplicationWindowMs)),

        // These tune RabbitMQ's storage and placement, and have no effect here.
        ("x-queue-mode", Classic, Choice("default", "lazy")),
        ("x-queue-version", Classic, Number(1, 2)),
        ("x-queue-master-locator", Classic, _ => null),
        ("x-queue-leader-locator", null, Choice("client-local", "balanced", "random", "least-leaders")),
        ("x-max-in-memory-length", Quorum, Number(0)),
        ("x-max-in-memory-bytes", Quorum, Number(0)),
        ("x-quorum-initial-group-size", Quorum, Number(1)),
        ("x-max-age", Stream, ShortText),
        ("x-stream-max-segment-size-bytes", Stream, Number(0)),
        ("x-initial-cluster-size", Stream, Number(1)),
    ];

    public static string? Check(ExchangeDeclaration exchange) =>
        CheckSizes(exchange.Arguments, exchange.Name) ?? CheckType(exchange.Type)
        ?? Check(exchange, exchange.Arguments, ExchangeDeclaration.AlternateArgument, ShortText)
        ?? (exchange.Type == ExchangeDeclaration.Delayed ? CheckDelayed(exchange) : null)
        ?? (exchange.MatchType == ExchangeDeclaration.ConsistentHash ? ConsistentHash.Check(exchange) : null);

    public static string? CheckType(string type) => ExchangeDeclaration.Types.Contains(type)
        ? null
        : $"unknown exchange type '{type}'; use one of {string.Join(", ", ExchangeDeclaration.Types)}";

    public static string? Check(QueueDeclaration queue) => Check(queue, queue.Arguments) ?? Check(queue, queue.Policy);

    private static string? Check(QueueDeclaration queue, FieldTable table)
    {
        string type = queue.Settings.Type;
        string? problem = CheckSizes(table, queue.Name)
            ?? Check(queue, table, "x-queue-type", value => ShortText(value) ?? (type is Classic or Quorum
                ? null
                : $"unsupported queue type '{type}'; use classic or quorum, or bind the exchange to a topic"))
            ?? Check(queue, table, "x-consumer-timeout", Number(1))
            ?? Check(queue, table, "x-message-deduplication", on => on.AsBool == false
                ? null
                : $"use {QueueArguments.DeduplicationWindow}, which drops repeated message ids for a time");
        foreach ((string name, string? only, Rule check) in QueueRules)
            problem ??= Check(queue, table, name, (only ?? type) == type ? check : _ => $"only a {only} queue has it");

        return problem ?? queue switch
        {
            { Settings: { DeadLetterExchange: null, DeadLetterRoutingKey: not null } } =>
                $"invalid arg 'x-dead-letter-routing-key' for {queue}: routing_key_but_no_dlx_defined",
            { Settings.IsQuorum: false } => null,
            _ when TopologyNames.IsReserved(queue.Name) => "Cannot declare a server-named queue for type quorum",
            { IsAutoDelete: true } => $"invalid property 'auto-delete' for {queue}",
            { IsExclusive: true } => $"invalid property 'exclusive-owner' for {queue}",
            { IsDurable: false } => $"invalid property 'non-durable' for {queue}",
            _ => null,
        };
    }

    public static string? Compare(ExchangeDeclaration current, ExchangeDeclaration next) =>
        Compare(current, "type", FieldValue.Of(current.Type), FieldValue.Of(next.Type))
        ?? Compare(current, "durable", current.IsDurable, next.IsDurable)
        ?? Compare(current, "auto_delete", current.IsAutoDelete, next.IsAutoDelete)
        ?? Compare(current, "internal", current.IsInternal, next.IsInternal)
        ?? Compare(current, ExchangeDeclaration.AlternateArgument, current.Arguments, next.Arguments)
        ?? Compare(current, "x-delayed-type", FieldValue.Of(current.MatchType), FieldValue.Of(next.MatchType));

    public static string? Compare(ClusterImage image, QueueDeclaration current, QueueDeclaration next)
    {
        string? problem = Compare(current, "durable", current.IsDurable, next.IsDurable || current.IsNative)
            ?? Compare(current, "auto_delete", current.IsAutoDelete, next.IsAutoDelete);

        // The type in its policy may be the default that it was created with.
        if (!next.Policy.IsEmpty && next.Policy != current.Policy
            && next.Policy != current.Policy.Without(QueueArguments.TypeArgument).Normalize())
        {
            problem ??= $"{current} has another policy; delete the queue first, or use 'broker queue configure'";
        }

        if (problem is not null || current.Arguments == next.Arguments)
            return problem;
        if (current.IsNative)
            return Check(next) ?? CompareConfigs(image, current, next);

        string type = current.Settings.Type;
        foreach ((string name, _, _) in QueueRules.Where(rule => (rule.Type ?? type) == type))
            problem ??= Compare(current, name, current.Arguments, next.Arguments);
        string wanted = new QueueArguments(next.Arguments, current.Policy).Type;
        bool isDefault = next.TakesDefaultType && image.Topology.DefaultQueueTypeOf(next.VirtualHost) == type;
        return problem
            ?? (isDefault ? null : Compare(current, "x-queue-type", FieldValue.Of(type), FieldValue.Of(wanted)));
    }

    public static string? Check(BindingDeclaration binding, ExchangeDeclaration source) =>
        CheckSizes(binding.Arguments, binding.RoutingKey) ?? source.MatchType switch
        {
            ExchangeDeclaration.Headers =>
                Check(source, binding.Arguments, "x-match", Choice("all", "any", "all-with-x", "any-with-x")),
            ExchangeDeclaration.ConsistentHash when ConsistentHash.WeightOf(binding) < 1 =>
                $"the binding key for {source} is a weight, and must be an integer greater than 0",
            _ => null,
        };

    public static string? CheckSizes(FieldTable arguments, string name) =>
        Encoding.UTF8.GetByteCount(name) > TopologyNames.MaxBytes
            ? $"a name or routing key has at most {TopologyNames.MaxBytes} bytes"
        : arguments.Encoded.Length > MaxArgumentBytes
            ? $"the arguments have {arguments.Encoded.Length} bytes, and the limit is {MaxArgumentBytes}"
        : null;

    private static string? CheckDelayed(ExchangeDeclaration exchange) =>
        exchange.MatchType != ExchangeDeclaration.Delayed && CheckType(exchange.MatchType) is null
            ? null
            : $"invalid arg 'x-delayed-type' for {exchange}: it must be another exchange type, such as direct";

    /// <summary>A native queue keeps its configs, so it must already do what the arguments request.</summary>
    private static string? CompareConfigs(ClusterImage image, QueueDeclaration current, QueueDeclaration next)
    {
        foreach ((string argument, string config, string value) in next.Settings.ToConfigs())
        {
            string? set = image.FindTopic(current.Id)?.Configs.GetValueOrDefault(config)
                ?? image.ConfigsOfGroup(current.Topic).GetValueOrDefault(config)
                ?? (GroupConfigTable.Find(config) ?? TopicConfigTable.Find(config))?.Default;
            if (set != value)
            {
                return $"inequivalent arg '{argument}' for {current}: leave it out, or run "
                    + $"`{Shell.Command($"broker queue configure {current.Topic} -c {config}={value}")}`";
            }
        }

        string? unsupported = next.DeclaredRules switch
        {
            { TtlMs: 0 } => "x-message-ttl",
            { BytesOverflow: Overflow.DeadLetterRefused } => "x-overflow",
            { DeadLetterExchange: not null } => "x-dead-letter-exchange",
            { MaxBytes: not null } => "x-max-length-bytes",
            _ => next.Arguments["x-delivery-limit"].IsMissing ? null : "x-delivery-limit",
        };
        return unsupported is null
            ? null
            : $"inequivalent arg '{unsupported}' for {current}, which another protocol created: leave it out";
    }

    private static string? Compare(TopologyRecord subject, string name, bool current, bool next) =>
        current == next ? null : Compare(subject, name, FieldValue.Of(current), FieldValue.Of(next));

    private static string? Compare(TopologyRecord subject, string name, FieldTable current, FieldTable next) =>
        Compare(subject, name, current[name], next[name]);

    private static string? Compare(TopologyRecord subject, string name, FieldValue current, FieldValue next)
    {
        return current.IsEquivalentTo(next)
            ? null
            : $"inequivalent arg '{name}' for {subject}: received {Quote(next)} but current is {Quote(current)}";

        static string Quote(FieldValue value) => value.IsMissing ? "none" : $"'{value}'";
    }

    internal static string? Check(TopologyRecord subject, FieldTable table, string name, Rule rule) =>
        table[name] is { IsMissing: false } value && rule(value) is { } problem
            ? $"invalid arg '{name}' for {subject}: {problem}"
            : null;

    internal static string? ShortText(FieldValue value) =>
        value is { Kind: FieldKind.Text, Payload.Length: <= TopologyNames.MaxBytes }
            ? null
            : $"expected a string of at most {TopologyNames.MaxBytes} bytes; put a number in quotes";

    internal static Rule Number(long min, long max = long.MaxValue) => value =>
        value.AsInteger is not { } number ? "expected an integer without a unit; times are in milliseconds"
        : number < min ? $"{number} is less than {min}"
        : number > max ? $"{number} is more than {max}"
        : null;

    internal static Rule Choice(params string[] choices) => value =>
        value.AsText is { } text && choices.Contains(text) ? null : $"expected one of {string.Join(", ", choices)}";
}
