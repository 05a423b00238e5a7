using System.Globalization;
using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Fields;

namespace Broker.Metadata;

/// <summary>
/// A queue's validated arguments, merged with its policies. A config may override them, so they are only a source of
/// its rules. Each property searches the table. Null is not set.
/// </summary>
internal readonly record struct QueueArguments(FieldTable Table, FieldTable Policy = default)
{
    internal const string TypeArgument = "x-queue-type";
    internal const string DeduplicationWindow = "x-deduplication-window";
    internal const long QuorumDeliveryLimit = 20;

    private const string Overflow = "x-overflow";
    private const long MinExpiresMs = 1000;

    public string Type => this[TypeArgument].AsText is { } type and not ("" or "undefined") ? type : "classic";

    public bool IsQuorum => Type == "quorum";

    public long? MessageTtlMs => this["x-message-ttl"].AsInteger;

    public long? ExpiresMs => this["x-expires"].AsInteger;

    public long? MaxLength => this["x-max-length"].AsInteger;

    public long? MaxLengthBytes => this["x-max-length-bytes"].AsInteger;

    /// <summary>Whether a full queue dead-letters its oldest messages. Otherwise it refuses new ones.</summary>
    public bool DropsHead => this[Overflow].AsText is null or "drop-head";

    public bool DeadLettersRejected => this[Overflow].AsText == "reject-publish-dlx";

    /// <summary>0 without priorities.</summary>
    public int MaxPriority => (int)(this["x-max-priority"].AsInteger ?? 0);

    public bool HasSingleActiveConsumer => this["x-single-active-consumer"].AsBool == true;

    public long? ConsumerTimeoutMs => this["x-consumer-timeout"].AsInteger;

    /// <summary>Empty for the default exchange.</summary>
    public string? DeadLetterExchange => this["x-dead-letter-exchange"].AsText;

    public string? DeadLetterRoutingKey => this["x-dead-letter-routing-key"].AsText;

    /// <summary>Includes the first delivery, unlike <c>x-delivery-limit</c>. The largest value is no limit.</summary>
    public int MaxDeliveries =>
        (this["x-delivery-limit"].AsInteger ?? (IsQuorum ? QuorumDeliveryLimit : -1)) is >= 0 and < int.MaxValue
            and long limit ? (int)limit + 1 : int.MaxValue;

    internal AppliedPolicies? Applied { get; init; }

    internal long? DeduplicationWindowMs => this[DeduplicationWindow].AsInteger;

    /// <summary>As in RabbitMQ, the lower of two limits applies, and otherwise the client's argument.</summary>
    public FieldValue this[string name] => !IsFromPolicy(name) ? Declared(name)
        : name == Overflow && IsQuorum && Applied![name].AsText == "reject-publish-dlx" ? FieldValue.Of("drop-head")
        : Applied![name];

    /// <summary>The given arguments that are stored as topic or group configs. The others are read from here.</summary>
    public IEnumerable<(string Argument, string Config, string Value)> ToConfigs()
    {
        QueueArguments given = this;
        return AllConfigs().Where(each => !given[each.Argument].IsMissing);
    }

    /// <summary>The arguments that have a config, whether they are given or not.</summary>
    internal (string Argument, string Config, string Value)[] AllConfigs() =>
    [
        ("x-message-ttl", ShareConfigTable.RecordTtlMs, Text(MessageTtlMs)),
        ("x-expires", QueueConfigs.UnusedExpiryMs, Text(Math.Max(MinExpiresMs, ExpiresMs ?? 0))),
        ("x-max-length", QueueConfigs.MaxBacklogRecords, Text(MaxLength)),
        ("x-max-length", QueueConfigs.Overflow, DropsHead ? QueueConfigs.DropOldest : "reject"),
        ("x-max-priority", ShareConfigTable.PriorityEnable, Text(MaxPriority > 0)),
        ("x-single-active-consumer", ShareConfigTable.SingleActiveConsumer, Text(HasSingleActiveConsumer)),
        ("x-consumer-timeout", ShareConfigTable.ConsumerTimeoutMs, Text(ConsumerTimeoutMs, int.MaxValue)),
        (DeduplicationWindow, ShareConfigTable.DeduplicationWindowMs, Text(DeduplicationWindowMs)),
    ];

    /// <summary>The policy whose value applies; null if the declaration's does.</summary>
    internal PolicyDeclaration? PolicyOf(string name) =>
        IsFromPolicy(name) ? Applied!.SourceOf(AppliedPolicies.KeyOf(name)) : null;

    private FieldValue Declared(string name)
    {
        (FieldValue own, FieldValue policy) = (Table[name], Policy[name]);
        return own.IsMissing || (policy.AsInteger >= 0 && policy.AsInteger < own.AsInteger) ? policy : own;
    }

    /// <summary>A quorum queue also takes the policy's overflow, in spite of an argument.</summary>
    private bool IsFromPolicy(string name) => Applied?[name] is { IsMissing: false } policy && Declared(name) is var own
        && (own.IsMissing || AppliedPolicies.IsLower(policy, own) || (name == Overflow && IsQuorum));

    private static string Text(long? number, long max = long.MaxValue / 4) =>
        Math.Min(number ?? 0, max).ToString(CultureInfo.InvariantCulture);

    private static string Text(bool flag) => flag ? "true" : "false";
}
