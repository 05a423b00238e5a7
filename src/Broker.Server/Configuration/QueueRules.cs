using Broker.Metadata;
using Broker.Metadata.Exchanges;

namespace Broker.Server.Configuration;

/// <summary>The arguments of a declared queue, parsed for the code that moves messages. Null is no limit.</summary>
internal sealed record QueueRules(Guid Id)
{
    /// <summary>How long a length limit spares the messages for which a consumer between fetches has credit.</summary>
    public const int CreditGraceMs = 500;

    private const long ZeroTtlGraceMs = 1000;
    private const int FullPage = 1000;

    private static readonly TopicSettings PlainQueue = TopicSettings.Default with { IsQueue = true };

    public long? TtlMs { get; init; }

    public long? ExpiresMs { get; init; }

    public long? MaxLength { get; init; }

    /// <summary>Of the waiting messages' bodies.</summary>
    public long? MaxBytes { get; init; }

    /// <summary>A full queue refuses new messages, instead of dropping its oldest.</summary>
    public bool Rejects { get; init; }

    /// <summary>The argument <c>x-max-priority</c>; 0 without it.</summary>
    public int MaxPriority { get; init; }

    /// <summary>Such a queue has 32 priorities without an argument, as in RabbitMQ 4.3.</summary>
    public bool IsQuorum { get; init; }

    public long DeduplicationWindowMs { get; init; }

    /// <summary>The maximum is no limit.</summary>
    public int MaxDeliveries { get; init; } = int.MaxValue;

    /// <summary>False if the limit is the default of the queue's type.</summary>
    public bool HasOwnDeliveryLimit { get; init; }

    public bool HasDeadLetterExchange { get; init; }

    public bool HasSingleActiveConsumer { get; init; }

    public bool AutoDeletes { get; init; }

    /// <summary>A full queue drops the message that it would deliver next, instead of its oldest.</summary>
    public bool DropsByPriority { get; init; }

    public static QueueRules Of(QueueDeclaration queue) => new(queue.Id.Value)
    {
        TtlMs = queue.Settings.MessageTtlMs,
        ExpiresMs = queue.Settings.ExpiresMs,
        MaxLength = queue.Settings.MaxLength,
        MaxBytes = queue.Settings.MaxLengthBytes,
        Rejects = !queue.Settings.DropsHead,
        MaxPriority = queue.Settings.MaxPriority,
        IsQuorum = queue.Settings.IsQuorum,
        DeduplicationWindowMs = queue.Settings.DeduplicationWindowMs ?? 0,
        MaxDeliveries = queue.Settings.MaxDeliveries,
        HasOwnDeliveryLimit = !queue.Settings["x-delivery-limit"].IsMissing,
        HasDeadLetterExchange = queue.Settings.DeadLetterExchange is not null,
        HasSingleActiveConsumer = queue.Settings.HasSingleActiveConsumer,
        AutoDeletes = queue.IsAutoDelete,
        DropsByPriority = queue.IsTransient,
    };

    public static QueueRules? OfTopic(string name, ClusterImage image) =>
        image.FindTopic(name) is { } topic && image.Topology.FindQueue(topic.Id) is { } queue ? Of(queue) : null;

    /// <summary>
    /// When a message with a TTL of 0 expires. If the queue had a consumer, the message gets time to be committed and
    /// fetched. All times are in milliseconds.
    /// </summary>
    public static long ZeroTtlExpiry(long publishedAt, long consumedSince) =>
        consumedSince <= publishedAt ? Math.Min(publishedAt, long.MaxValue / 2) + ZeroTtlGraceMs : 0;

    /// <summary>The credit that a consumer has left after a fetch. One that requests a full page has more.</summary>
    public static int CreditAfter(int requested, int taken) =>
        requested >= FullPage ? 10 * FullPage : requested - taken;

    /// <summary>A transient queue has no group whose configs could hold these rules.</summary>
    public ShareGroupConfig ToTransientConfig() => new()
    {
        Rules = this,
        DeliveryCountLimit = MaxDeliveries,
        LocksByMemory = true,
        RecordTtlMs = Math.Min(TtlMs ?? 0, long.MaxValue / 4),
        DeduplicationWindowMs = DeduplicationWindowMs,
        HasPriorities = MaxPriority > 0,
        HasSingleActiveConsumer = HasSingleActiveConsumer,
    };

    public TopicSettings ToTransientSettings() => MaxLength is { } limit
        ? PlainQueue with { MaxBacklogRecords = Math.Min(limit, long.MaxValue / 4), DropsOldest = !Rejects }
        : PlainQueue;

    /// <param name="credit">So many of the messages are as good as delivered.</param>
    public bool IsExceededBy(long messages, long bytes, long credit) =>
        messages > credit && (messages - credit > MaxLength || bytes - (bytes / messages * credit) > MaxBytes);
}
