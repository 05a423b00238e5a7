using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// The effective rules of a queue of any kind, or of another share group, as the <see cref="RuleResolver"/> gives them.
/// The engine applies them, tools show them, and a review compares them. Null is no limit.
/// </summary>
internal sealed record QueueRules
{
    /// <summary>How long a length limit spares the messages for which a consumer between fetches has credit.</summary>
    public const int CreditGraceMs = 500;

    private const long ZeroTtlGraceMs = 1000;
    private const int FullPage = 1000;

    /// <summary>The id of a queue that was declared with AMQP 0-9-1 arguments; otherwise empty.</summary>
    public TopicId Declaration { get; init; }

    public bool IsDeclared => !Declaration.IsEmpty;

    public TimeSpan SessionTimeout { get; init; } = TimeSpan.FromSeconds(45);

    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromSeconds(5);

    public TimeSpan LockDuration { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Includes the first delivery. The maximum is no limit.</summary>
    public int DeliveryCountLimit { get; init; } = 5;

    /// <summary>Whether an argument or a policy has a delivery limit.</summary>
    public bool HasOwnDeliveryLimit { get; init; }

    /// <summary>Per partition.</summary>
    public int MaxRecordLocks { get; init; } = 2_000;

    /// <summary>Memory limits the locks, and <see cref="MaxRecordLocks"/> only one fetch.</summary>
    public bool LocksByMemory { get; init; }

    /// <summary>A record expires this long after it was due. Only a declared queue has zero.</summary>
    public long? TtlMs { get; init; }

    public bool HasTtl => TtlMs is not null;

    /// <summary>The queue is deleted after this time without a consumer.</summary>
    public long? ExpiresMs { get; init; }

    /// <summary>Of the waiting records in each partition.</summary>
    public long? MaxLength { get; init; }

    /// <summary>Of the waiting messages' bodies.</summary>
    public long? MaxBytes { get; init; }

    public Overflow LengthOverflow { get; init; }

    public Overflow BytesOverflow { get; init; }

    /// <summary>The length beyond which the oldest records are given up.</summary>
    public long? DropsBeyondLength => LengthOverflow == Overflow.DropOldest ? MaxLength : null;

    public long? DropsBeyondBytes => BytesOverflow == Overflow.DropOldest ? MaxBytes : null;

    /// <summary>For tools that show one value: that of the length limit, unless there is only a byte limit.</summary>
    public Overflow ShownOverflow => MaxLength is null && MaxBytes is not null ? BytesOverflow : LengthOverflow;

    public bool DropsOldest => (DropsBeyondLength ?? DropsBeyondBytes) is not null;

    /// <summary>What becomes of a refused message; <see cref="Overflow.DropOldest"/> if no limit refuses.</summary>
    public Overflow OfRefused => (Overflow)Math.Max(
        (int)(MaxLength is null ? Overflow.DropOldest : LengthOverflow),
        (int)(MaxBytes is null ? Overflow.DropOldest : BytesOverflow));

    /// <summary>A record is dropped if an earlier one within this time has its message id. Zero: never.</summary>
    public long DeduplicationWindowMs { get; init; }

    public bool Deduplicates => DeduplicationWindowMs > 0;

    /// <summary>Later records pass an ungrouped one that backs off, even for a lone sequential consumer.</summary>
    public bool OvertakesRetries { get; init; }

    public bool HasSingleActiveConsumer { get; init; }

    public bool RenewEnabled { get; init; } = true;

    /// <summary>A consumer's time to settle its oldest record. Zero: no limit. Null: its protocol's default.</summary>
    public TimeSpan? ConsumerTimeout { get; init; }

    public bool ReadCommitted { get; init; }

    public ShareOffsetReset OffsetReset { get; init; }

    /// <summary>How far back <see cref="ShareOffsetReset.ByDuration"/> starts. May reach before 1970.</summary>
    public TimeSpan OffsetResetDuration { get; init; }

    /// <summary>The delay before the first redelivery.</summary>
    public TimeSpan RetryBackoff { get; init; }

    /// <summary>Never less than <see cref="RetryBackoff"/>.</summary>
    public TimeSpan MaxRetryBackoff { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Null if there is none. The topic may have been deleted since it was configured.</summary>
    public string? DeadLetterTopic { get; init; }

    public bool CopiesDeadLetters { get; init; } = true;

    /// <summary>A dead letter at the hop limit is discarded, instead of being kept.</summary>
    public bool DiscardsLoopingLetters { get; init; }

    /// <summary>Empty for the default exchange. A <see cref="DeadLetterTopic"/> takes precedence.</summary>
    public string? DeadLetterExchange { get; init; }

    public string? DeadLetterRoutingKey { get; init; }

    /// <summary>The strategy <c>at-least-once</c>: dead letters that match no binding wait for one.</summary>
    public bool KeepsUnrouted { get; init; }

    public bool UsesDeadLetterExchange => DeadLetterTopic is null && DeadLetterExchange is not null;

    public bool HasDeadLetters => (DeadLetterTopic ?? DeadLetterExchange) is not null;

    /// <summary>Whether a dead letter keeps the content of a record that is given up.</summary>
    public bool KeepsFailedRecords => HasDeadLetters && CopiesDeadLetters;

    public ShareOrdering Ordering { get; init; }

    public bool HasPriorities { get; init; }

    /// <summary>The argument <c>x-max-priority</c>; 0 without it.</summary>
    public int MaxPriority { get; init; }

    /// <summary>Such a queue has 32 priorities without an argument, as in RabbitMQ 4.3.</summary>
    public bool IsQuorum { get; init; }

    /// <summary>A full queue drops the message that it would deliver next, instead of its oldest.</summary>
    public bool DropsByPriority { get; init; }

    public bool AutoDeletes { get; init; }

    public bool IndexesRemoteRecords { get; init; }

    /// <summary>Whether the next record to deliver may not be the oldest available one.</summary>
    public bool Reorders => HasPriorities || Ordering != ShareOrdering.None;

    /// <summary>For a group, topic or queue of which only the configs are known.</summary>
    public static QueueRules Of(
        Func<string, string?> configs, QueueRules? defaults = null, IReadOnlyList<ShareConfigBounds>? bounds = null) =>
        new RuleResolver(configs).Resolve(defaults ?? RuleDefaults.BuiltIn.Share, bounds ?? []);

    /// <summary>
    /// When a message with a TTL of 0 expires. If the queue had a consumer, the message gets time to be committed and
    /// fetched. All times are in milliseconds.
    /// </summary>
    public static long ZeroTtlExpiry(long publishedAt, long consumedSince) =>
        consumedSince <= publishedAt ? Math.Min(publishedAt, long.MaxValue / 2) + ZeroTtlGraceMs : 0;

    /// <summary>The credit that a consumer has left after a fetch. One that requests a full page has more.</summary>
    public static int CreditAfter(int requested, int taken) =>
        requested >= FullPage ? 10 * FullPage : requested - taken;

    /// <param name="credit">So many of the messages are as good as delivered.</param>
    public bool IsExceededBy(long messages, long bytes, long credit) =>
        messages > credit && (messages - credit > MaxLength || bytes - (bytes / messages * credit) > MaxBytes);
}

/// <summary>What a queue does at a limit. A later member decides over an earlier one about a refused message.</summary>
internal enum Overflow
{
    DropOldest = -1,

    /// <summary>It refuses new messages. A publisher without confirms is blocked until they fit.</summary>
    Reject,

    /// <summary>It refuses new messages, and drops those that are published without confirms.</summary>
    RejectPublish,

    /// <summary>Like <see cref="RejectPublish"/>, and the refused messages become dead letters.</summary>
    DeadLetterRefused,
}

/// <summary>What makes records an ordered group.</summary>
internal enum ShareOrdering
{
    None,
    Group,

    /// <summary>The group id, or the key of a record without one.</summary>
    Key,
    Partition,
}

internal enum ShareOffsetReset
{
    Latest,
    Earliest,
    ByDuration,
}
