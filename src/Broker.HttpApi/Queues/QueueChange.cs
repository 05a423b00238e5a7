using System.ComponentModel;
using System.Text.Json;
using Broker.HttpApi.Endpoints;
using Broker.HttpApi.Errors;
using Broker.Protocol.Admin;

namespace Broker.HttpApi.Queues;

/// <summary>The configs and policies in a request that creates or changes a queue.</summary>
internal record QueueChange
{
    [Description("Group and topic configs. In a change: group configs and the topic's limits; null resets one.")]
    public Dictionary<string, JsonElement>? Configs { get; init; }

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

    [Description("How long a consumer may leave its oldest job unsettled; 0 for no limit, -1 for the default.")]
    public long? ConsumerTimeoutMs { get; init; }

    [Description("Later jobs pass an ungrouped one that backs off, even with a single AMQP receiver.")]
    public bool? RetryOvertaking { get; init; }

    public IReadOnlyDictionary<string, string?> ToConfigs()
    {
        QueuePolicies policies = new()
        {
            TtlMs = TtlMs,
            MaxLength = MaxLength,
            Overflow = Overflow,
            UnusedExpiryMs = UnusedExpiryMs,
            SingleActiveConsumer = SingleActiveConsumer,
            ConsumerTimeoutMs = ConsumerTimeoutMs,
            RetryOvertaking = RetryOvertaking,
        };
        try
        {
            return policies.ToConfigs(ConfigEndpoints.ValuesOf(Configs ?? []));
        }
        catch (ArgumentException twice)
        {
            throw ProblemException.Invalid(twice.Message, "Remove it from configs.");
        }
    }
}
