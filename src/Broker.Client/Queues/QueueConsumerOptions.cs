namespace Broker.Client;

/// <summary>
/// How a queue consumer fetches and renews. Immutable. The start position, lock duration, retries, dead letters and
/// isolation level are configs of the group.
/// </summary>
public sealed record QueueConsumerOptions
{
    /// <summary>The share group. Required.</summary>
    public string? GroupId { get; init; }

    /// <summary>
    /// The consumer prefetches as many records as its loops process in 100 ms, up to about this many. Zero or more;
    /// default 2,000.
    /// </summary>
    public int MaxPrefetch { get; init; } = 2000;

    /// <summary>
    /// How long a returned record's lock keeps being renewed, up to 24 days. Zero is no renewal; default 1 h.
    /// </summary>
    public TimeSpan AutoRenewFor { get; init; } = TimeSpan.FromHours(1);

    /// <summary>
    /// The maximum bytes in a fetch response, and of unread records before prefetching stops. At least 1; default 8
    /// MiB.
    /// </summary>
    public int MaxBytes { get; init; } = 8 << 20;

    /// <summary>How long a fetch waits for records. From 1 ms to 24 days; default 500 ms.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The maximum time between heartbeats; the coordinator may request less. From 1 ms to 24 days; default 1 s.
    /// </summary>
    public TimeSpan HeartbeatInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Starts a new group at the earliest record unless it sets <c>share.auto.offset.reset</c>. Default true.
    /// Apache Kafka ignores it.
    /// </summary>
    public bool DefaultToEarliest { get; init; } = true;

    /// <summary>
    /// Returns a record's last delivery only while no other record is in progress, so that one that kills the process
    /// is dead-lettered alone. Reads wait until it is acknowledged. Default true. No effect on Apache Kafka.
    /// </summary>
    public bool IsolateLastDelivery { get; init; } = true;

    /// <summary>
    /// A JMS selector over the headers, such as <c>region = 'eu'</c>. Other records wait for other consumers. Default
    /// null: all records. Reads throw if it is invalid, and on Apache Kafka.
    /// </summary>
    public string? Selector { get; init; }

    /// <summary>
    /// Makes this the group's only consumer, of all partitions, from its subscription until it is disposed. Default
    /// false. While the group has another consumer, reads throw a <see cref="RequestException"/> with
    /// <see cref="Protocol.ErrorCode.GroupMaxSizeReached"/>, and the next read tries again. Once it is accepted, the
    /// reads of other consumers throw that. Reads also throw on Apache Kafka.
    /// </summary>
    public bool Exclusive { get; init; }

    internal QueueConsumerOptions Validated()
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(GroupId);
        ArgumentOutOfRangeException.ThrowIfNegative(MaxPrefetch);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxBytes, 1);
        OptionChecks.Duration(MaxWait);
        OptionChecks.Duration(HeartbeatInterval);
        if (AutoRenewFor != TimeSpan.Zero)
            OptionChecks.Duration(AutoRenewFor);
        return string.IsNullOrWhiteSpace(Selector) ? this with { Selector = null } : this;
    }
}
