using System.Globalization;
using Broker.Metadata.Exchanges;
using static Broker.Metadata.ShareConfigTable;

namespace Broker.Metadata;

// A declared queue's arguments and policies are merged by QueueArguments. Those that have a config are stored as that
// config too, for older brokers and Kafka's tools. The stored config is therefore the rule. It overrides the argument
// if it has another value, or if a QueueOverrides record lists it.

/// <summary>
/// Resolves the rules of a queue or share group from defaults, configs, arguments and policies, and names the source
/// of each (docs/design/data-safety.md). Nothing else reads those sources. Pure.
/// </summary>
internal sealed class RuleResolver
{
    public const string Ttl = "x-message-ttl";
    public const string Expiry = "x-expires";
    public const string Length = "x-max-length";
    public const string Bytes = "x-max-length-bytes";
    public const string LengthOverflow = "x-overflow";
    public const string BytesOverflow = "x-max-length-bytes-overflow";
    public const string DeliveryLimit = "x-delivery-limit";
    public const string Deduplication = QueueArguments.DeduplicationWindow;
    public const string ConsumerTimeout = "x-consumer-timeout";
    public const string Exchange = "x-dead-letter-exchange";
    public const string RoutingKey = "x-dead-letter-routing-key";
    public const string Strategy = "x-dead-letter-strategy";

    private const long OrphanExpiryMs = 60_000;

    private static readonly QueueRules OfTransient = new() { LocksByMemory = true, DropsByPriority = true };

    private readonly QueueDeclaration? _declared;
    private readonly QueueKind _kind;
    private readonly Func<string, string?> _set;
    private readonly IReadOnlyDictionary<string, string>? _ofGroupKind;
    private readonly bool _isOrphan;
    private readonly bool _hasNoConfigs;

    /// <summary>For a group, topic or queue of which only the configs are known.</summary>
    public RuleResolver(Func<string, string?> configs) => _set = configs;

    /// <summary>For a declaration without its configs. Those that its arguments imply stand in.</summary>
    public RuleResolver(QueueDeclaration queue) => (_declared, _kind, _set) = (queue, queue.Kind, ImpliedValueOf);

    /// <summary>A queue in memory has no configs, so those that its arguments imply stand in.</summary>
    public RuleResolver(ClusterImage image, QueueImage queue)
    {
        (_declared, _kind) = (queue.Declaration, queue.Kind);
        var (ofGroup, ofTopic) = (image.ConfigsOfGroup(queue.Name), queue.Topic?.Configs);
        _set = _kind.IsInMemory
            ? ImpliedValueOf
            : key => IsFixed(key) ? null : ofGroup.GetValueOrDefault(key) ?? ofTopic?.GetValueOrDefault(key);
        _ofGroupKind = queue.ConfigDefaults;
        _hasNoConfigs = !_kind.IsInMemory && ofGroup.IsEmpty && _ofGroupKind.Count == 0;
        _isOrphan = image.Topology.OrphanedQueues.Contains(queue.Id) && !queue.Protections.Any();
    }

    private QueueArguments Arguments => _declared?.Settings ?? default;

    private Dictionary<string, string>? Implied => field ??= _declared?.ImpliedConfigs;

    /// <summary>The configured or default dead-letter topic, which need not exist. Empty for none.</summary>
    /// <remarks>A delayed exchange's queue has none, because its dead letters are the messages that are due.</remarks>
    public string DeadLetterTopicName => _kind.RoutesWhenDue ? "" : Text(DeadLetterTopic);

    /// <summary>The time after which an unused queue is deleted. The queue of a deleted exchange has one.</summary>
    public long? ExpiresMs => _isOrphan ? OrphanExpiryMs
        : _kind.IsInMemory || _kind.RoutesWhenDue ? Arguments.ExpiresMs
        : Limit(QueueConfigs.UnusedExpiryMs);

    /// <inheritdoc cref="QueueRules.KeepsUnrouted"/>
    public bool KeepsUnrouted => Arguments[Strategy].AsText == "at-least-once";

    /// <summary>For the path of every write, which cannot afford to resolve all rules.</summary>
    public static bool Deduplicates(ClusterImage image, string group) =>
        image.ConfigsOfGroup(group).GetValueOrDefault(DeduplicationWindowMs, "0") != "0";

    public static ShareOrdering OrderingOf(string? text) =>
        Enum.TryParse(text, true, out ShareOrdering order) ? order : default;

    /// <summary>The rules with the built-in defaults, for a caller that reads none that a broker can set.</summary>
    public QueueRules Resolve() => Resolve(RuleDefaults.BuiltIn.Share, []);

    public QueueRules Resolve(QueueRules defaults, IReadOnlyList<ShareConfigBounds> bounds)
    {
        if (_hasNoConfigs)
            return defaults;
        defaults = _kind.IsInMemory ? OfTransient : defaults;
        string reset = Text(AutoOffsetReset);
        TimeSpan backoff = Time(RetryBackoffMs) ?? defaults.RetryBackoff;
        TimeSpan maxBackoff = Time(MaxRetryBackoffMs) ?? defaults.MaxRetryBackoff;
        bool byMemory = Text(MaxRecordLocks) == LocksByMemory;
        QueueRules rules = defaults with
        {
            SessionTimeout = Time(SessionTimeoutMs) ?? defaults.SessionTimeout,
            HeartbeatInterval = Time(HeartbeatIntervalMs) ?? defaults.HeartbeatInterval,
            LockDuration = Time(LockDurationMs) ?? defaults.LockDuration,
            DeliveryCountLimit = Number(DeliveryCountLimit)
                ?? (_declared is null ? defaults.DeliveryCountLimit : Arguments.MaxDeliveries),
            MaxRecordLocks = (byMemory ? null : Number(MaxRecordLocks)) ?? defaults.MaxRecordLocks,
            LocksByMemory = byMemory || defaults.LocksByMemory,
            TtlMs = Limit(RecordTtlMs) is var ttl && (ttl > 0 || IsCopy(RecordTtlMs)) ? ttl : null,
            ExpiresMs = ExpiresMs,
            MaxLength = Limit(QueueConfigs.MaxBacklogRecords),
            LengthOverflow = Text(QueueConfigs.Overflow) == QueueConfigs.DropOldest ? Overflow.DropOldest : Rejection,
            DeduplicationWindowMs = Limit(DeduplicationWindowMs) ?? 0,
            OvertakesRetries = Text(RetryOvertaking) == "true",
            HasSingleActiveConsumer = Text(SingleActiveConsumer) == "true",
            ConsumerTimeout = Time(ConsumerTimeoutMs),
            RenewEnabled = Text(RenewEnable) != "false",
            ReadCommitted = Text(IsolationLevel) == "read_committed",
            OffsetReset = reset switch
            {
                "" or "latest" => ShareOffsetReset.Latest,
                "earliest" => ShareOffsetReset.Earliest,
                _ => ShareOffsetReset.ByDuration,
            },
            OffsetResetDuration = ResetDurationOf(reset) ?? TimeSpan.Zero,
            RetryBackoff = backoff,
            MaxRetryBackoff = maxBackoff > backoff ? maxBackoff : backoff,
            DeadLetterTopic = DeadLetterTopicName is { Length: > 0 } topic ? topic : null,
            DiscardsLoopingLetters = Text(DeadLetterLoopAction) == "discard",
            CopiesDeadLetters = Text(DeadLetterCopy) != "false",
            Ordering = OrderingOf(Text(Ordering)),
            IndexesRemoteRecords = Text(RemoteIndexEnable) == "true",
            HasPriorities = Text(PriorityEnable) == "true",
        };
        return _declared is null ? rules : WithArguments(rules, _declared);

        TimeSpan? Time(string name) => Number(name) is { } number ? TimeSpan.FromMilliseconds(number) : null;

        // The bounds may have been narrowed since the config was set.
        int? Number(string name) => Limit(name) is not { } value ? null
            : bounds.FirstOrDefault(each => each.Config == name) is { } range && !_kind.IsInMemory
                ? (int)Math.Clamp(value, range.Min, range.Max)
            : (int)Math.Min(value, int.MaxValue);
    }

    /// <param name="rule">One of this class's constants.</param>
    public RuleSource SourceOf(string rule)
    {
        string? config = ConfigOf(rule);
        bool isOfConfig = rule == BytesOverflow
            ? OverridesBytesOverflow
            : config is not null && (IsOverride(config) || _set(config) != ImpliedValueOf(config));
        string argument = rule == BytesOverflow ? LengthOverflow : rule;
        return isOfConfig ? new(RuleSourceKind.Config, config)
            : Arguments[argument] is not { IsMissing: false } value
                || (rule == LengthOverflow && ImpliedValueOf(config!) is null) ? default
            : Arguments.PolicyOf(argument) is { } policy ? RuleSource.Of(policy)
            : new(_declared!.Arguments[argument] == value ? RuleSourceKind.Argument : RuleSourceKind.Declaration);
    }

    /// <summary>Call it only for an exchange that has an alternate exchange.</summary>
    public static RuleSource SourceOfAlternate(ExchangeDeclaration exchange) =>
        exchange.Arguments[ExchangeDeclaration.AlternateArgument].IsMissing
            ? RuleSource.Of(exchange.Applied!.SourceOf(ExchangeDeclaration.AlternateArgument)!)
            : new(RuleSourceKind.Argument);

    private static string? ConfigOf(string rule) => rule switch
    {
        Ttl => RecordTtlMs,
        Expiry => QueueConfigs.UnusedExpiryMs,
        Length => QueueConfigs.MaxBacklogRecords,
        LengthOverflow or BytesOverflow => QueueConfigs.Overflow,
        DeliveryLimit => DeliveryCountLimit,
        Deduplication => DeduplicationWindowMs,
        ConsumerTimeout => ConsumerTimeoutMs,
        _ => null,
    };

    /// <summary>A config that rejects leaves it to the arguments what becomes of a refused message.</summary>
    private Overflow Rejection => Arguments.DropsHead ? Overflow.Reject
        : Arguments.DeadLettersRejected ? Overflow.DeadLetterRefused
        : Overflow.RejectPublish;

    /// <summary>
    /// Older releases ignored the config for the byte limit. So that an upgrade drops nothing new, only a recorded
    /// override makes that limit drop messages.
    /// </summary>
    private bool OverridesBytesOverflow => IsOverride(QueueConfigs.Overflow)
        || (Arguments.DropsHead && Text(QueueConfigs.Overflow) is not ("" or QueueConfigs.DropOldest));

    private QueueRules WithArguments(QueueRules rules, QueueDeclaration queue) => rules with
    {
        Declaration = queue.Id,
        MaxBytes = Arguments.MaxLengthBytes,
        BytesOverflow = OverridesBytesOverflow ? rules.LengthOverflow
            : Arguments.DropsHead ? Overflow.DropOldest
            : Rejection,
        HasOwnDeliveryLimit = !Arguments[DeliveryLimit].IsMissing,
        DeadLetterExchange = Arguments.DeadLetterExchange,
        DeadLetterRoutingKey = Arguments.DeadLetterRoutingKey,
        KeepsUnrouted = KeepsUnrouted,
        MaxPriority = Arguments.MaxPriority,
        IsQuorum = Arguments.IsQuorum,
        AutoDeletes = queue.IsAutoDelete,
    };

    private string? ImpliedValueOf(string config) => Implied?.GetValueOrDefault(config);

    private bool IsFixed(string config) => _kind.RoutesWhenDue && DelayQueues.IsFixed(config);

    private bool IsOverride(string config) => _declared?.Overrides?.Configs.Contains(config) == true;

    private bool IsCopy(string config) => !IsOverride(config) && _set(config) == ImpliedValueOf(config);

    private string Text(string name) => _set(name) ?? _ofGroupKind?.GetValueOrDefault(name) ?? "";

    /// <summary>Null if the config is missing or negative.</summary>
    private long? Limit(string name) =>
        long.TryParse(Text(name), CultureInfo.InvariantCulture, out long value) && value >= 0 ? value : null;
}
