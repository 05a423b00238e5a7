using System.Globalization;

namespace Broker.Protocol.Admin;

/// <summary>
/// The policies of a queue, each of which is a group or topic config. In a change, null keeps a policy. In a
/// description, a number is null if its policy is off.
/// </summary>
internal sealed record QueuePolicies
{
    /// <summary>The <see cref="Overflow"/> with which a full queue refuses producers.</summary>
    public const string Reject = "reject";

    /// <summary>The <see cref="Overflow"/> with which a full queue dead-letters its oldest jobs.</summary>
    public const string DropOldest = "drop-oldest";

    private const string TtlConfig = "share.record.ttl.ms";
    private const string LengthConfig = "broker.backlog.max.records";
    private const string OverflowConfig = "broker.backlog.overflow";
    private const string ExpiryConfig = "broker.queue.unused.expiry.ms";
    private const string SingleConsumerConfig = "share.single.active.consumer.enable";
    private const string TimeoutConfig = "share.consumer.timeout.ms";
    private const string OvertakingConfig = "share.retry.overtaking.enable";

    /// <summary>A job becomes a dead letter this long after it was due; 0 for never.</summary>
    public long? TtlMs { get; init; }

    /// <summary>The maximum number of waiting jobs in each partition; -1 for no limit.</summary>
    public long? MaxLength { get; init; }

    /// <summary><see cref="Reject"/> or <see cref="DropOldest"/>.</summary>
    public string? Overflow { get; init; }

    /// <summary>The queue is deleted, with its jobs, after this long without a consumer; 0 for never.</summary>
    public long? UnusedExpiryMs { get; init; }

    /// <summary>Whether only one consumer receives, while the others stand by.</summary>
    public bool? SingleActiveConsumer { get; init; }

    /// <summary>
    /// How long a consumer may leave its oldest job unsettled; 0 for no limit. A change to -1 restores the default,
    /// which a description shows as null: 30 minutes for AMQP 0-9-1, and otherwise no limit.
    /// </summary>
    public long? ConsumerTimeoutMs { get; init; }

    /// <summary>Whether later jobs pass an ungrouped one that backs off, even with a single AMQP receiver.</summary>
    public bool? RetryOvertaking { get; init; }

    /// <summary>Whether a config is a policy or limit that is stored on the queue's topic, not on its group.</summary>
    public static bool IsTopicConfig(string name) => name.StartsWith("broker.backlog.", StringComparison.Ordinal)
        || name.StartsWith("broker.queue.", StringComparison.Ordinal);

    /// <summary>Returns the configs together with those of these policies. Null resets a config.</summary>
    /// <exception cref="ArgumentException">A policy is also among the configs.</exception>
    public IReadOnlyDictionary<string, string?> ToConfigs(IReadOnlyDictionary<string, string?>? configs = null)
    {
        Dictionary<string, string?> all = configs is null ? [] : new(configs);
        Add(TtlConfig, Text(TtlMs), off: "0");
        Add(LengthConfig, Text(MaxLength), off: "-1");
        Add(OverflowConfig, Overflow, off: null);
        Add(ExpiryConfig, Text(UnusedExpiryMs), off: "0");
        Add(SingleConsumerConfig, Flag(SingleActiveConsumer), off: "false");
        Add(TimeoutConfig, Text(ConsumerTimeoutMs), off: "-1");
        Add(OvertakingConfig, Flag(RetryOvertaking), off: "false");
        return all;

        static string? Flag(bool? isOn) => isOn is null ? null : isOn.Value ? "true" : "false";

        static string? Text(long? number) => number?.ToString(CultureInfo.InvariantCulture);

        void Add(string name, string? value, string? off)
        {
            if (value is not null && !all.TryAdd(name, value == off ? null : value))
                throw new ArgumentException($"'{name}' is set both as a config and by its option; use only one.");
        }
    }
}
