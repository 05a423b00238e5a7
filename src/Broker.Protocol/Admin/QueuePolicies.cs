using System.ComponentModel;
using System.Globalization;

namespace Broker.Protocol.Admin;

/// <summary>
/// The policies of a queue, each of which is a group or topic config. In a change, null keeps a policy. In a
/// description, a number is null if its policy is off.
/// </summary>
internal record QueuePolicies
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

    [Description("A job becomes a dead letter this long after it was due; 0 for never.")]
    public long? TtlMs { get; init; }

    [Description("The maximum number of waiting jobs in each partition; -1 for no limit.")]
    public long? MaxLength { get; init; }

    [Description("At maxLength: reject refuses producers, and drop-oldest dead-letters the oldest jobs.")]
    public string? Overflow { get; init; }

    [Description("The queue is deleted, with its jobs, after this long without a consumer; 0 for never.")]
    public long? UnusedExpiryMs { get; init; }

    [Description("Only one consumer receives, while the others stand by.")]
    public bool? SingleActiveConsumer { get; init; }

    /// <summary>The default, which a description shows as null, is 30 minutes for AMQP 0-9-1, or else none.</summary>
    [Description("How long a consumer may leave its oldest job unsettled; 0 for no limit, -1 for the default.")]
    public long? ConsumerTimeoutMs { get; init; }

    [Description("Later jobs pass an ungrouped one that backs off, even with a single AMQP receiver.")]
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
