using System.Globalization;
using Broker.Protocol.Admin;

namespace Broker.Client.Queues;

/// <summary>The settings of a new queue. Immutable.</summary>
public sealed record QueueSettings
{
    /// <summary>The number of partitions. Null uses the cluster's default, or 1 with a length limit.</summary>
    public int? Partitions { get; init; }

    /// <summary>Also applies to the dead-letter topic. Null uses the cluster's default.</summary>
    public short? ReplicationFactor { get; init; }

    /// <summary>
    /// The backlog in bytes at which a partition rejects new records; -1 for no limit. Default 1 GiB.
    /// </summary>
    public long MaxBytes { get; init; } = 1L << 30;

    /// <summary>The maximum number of waiting jobs in each partition. Null for no limit.</summary>
    public long? MaxLength { get; init; }

    /// <summary>What happens at <see cref="MaxLength"/>. By default, producers are refused.</summary>
    public QueueOverflow Overflow { get; init; }

    /// <summary>A job that has been due for this long becomes a dead letter. Null for never.</summary>
    public TimeSpan? TimeToLive { get; init; }

    /// <summary>
    /// The queue is deleted, with its jobs and dead letters, once it has had no consumer for this long. At least a
    /// second; null for never. It needs the permissions to delete the queue.
    /// </summary>
    public TimeSpan? UnusedExpiry { get; init; }

    /// <summary>Only one consumer receives jobs. Another takes over when it leaves.</summary>
    public bool SingleActiveConsumer { get; init; }

    /// <summary>
    /// A consumer loses its jobs if its oldest one stays unsettled this long. Zero or infinite for never. Null for 30
    /// minutes over AMQP 0-9-1, and otherwise never.
    /// </summary>
    public TimeSpan? ConsumerTimeout { get; init; }

    /// <summary>Later jobs pass an ungrouped one that backs off, even with a single AMQP receiver.</summary>
    public bool RetryOvertaking { get; init; }

    /// <summary>Which jobs are processed in order. Null uses the cluster's default.</summary>
    public QueueOrdering? Ordering { get; init; }

    /// <summary>The deliveries after which a job becomes a dead letter. Null uses the cluster's default.</summary>
    public int? DeliveryLimit { get; init; }

    /// <summary>The delay before the first redelivery, which doubles with each one. Null uses the default.</summary>
    public TimeSpan? RetryBackoff { get; init; }

    /// <summary>The backoff stops doubling here. Null uses the default of 5 min.</summary>
    public TimeSpan? RetryBackoffMax { get; init; }

    /// <summary>
    /// A job is dropped if an earlier one within this time has its message id. Up to 7 days; null for never.
    /// </summary>
    public TimeSpan? DeduplicationWindow { get; init; }

    /// <summary>Group configs (<c>share.*</c> and <c>errors.*</c>) and topic configs that replace defaults.</summary>
    public IReadOnlyDictionary<string, string?> Configs { get; init; } = new Dictionary<string, string?>();

    /// <summary>
    /// Turns an existing topic of this name into the queue, instead of failing. Its records become jobs, and are
    /// deleted when they are finished.
    /// </summary>
    public bool ConvertTopic { get; init; }

    /// <summary><see cref="Configs"/>, with those that the typed members stand for. Null is a default.</summary>
    /// <exception cref="ArgumentException">A config is set in both ways.</exception>
    internal IReadOnlyDictionary<string, string?> AllConfigs()
    {
        OptionChecks.Defined(Ordering.GetValueOrDefault(), nameof(Ordering));
        Dictionary<string, string?> all = new(ToPolicies().ToConfigs(Configs));
        Add("share.ordering", Ordering?.ToString().ToLowerInvariant());
        Add("share.delivery.count.limit", DeliveryLimit);
        Add("share.retry.backoff.ms", Milliseconds(RetryBackoff));
        Add("share.retry.backoff.max.ms", Milliseconds(RetryBackoffMax));
        Add("share.deduplication.window.ms", Milliseconds(DeduplicationWindow));
        return all;

        void Add(string name, object? value)
        {
            if (value is not null && !all.TryAdd(name, Convert.ToString(value, CultureInfo.InvariantCulture)))
                throw new ArgumentException($"'{name}' is set both as a config and by its option; use only one.");
        }
    }

    internal QueuePolicies ToPolicies() => new()
    {
        TtlMs = Milliseconds(TimeToLive),
        MaxLength = MaxLength,
        Overflow = Overflow == QueueOverflow.DropOldest ? QueuePolicies.DropOldest : null,
        UnusedExpiryMs = Milliseconds(UnusedExpiry),
        SingleActiveConsumer = SingleActiveConsumer ? true : null,
        ConsumerTimeoutMs = ConsumerTimeout is null ? null : Milliseconds(ConsumerTimeout) ?? 0,
        RetryOvertaking = RetryOvertaking ? true : null,
    };

    // Rounded up, because 0 means never.
    private static long? Milliseconds(TimeSpan? time) => time is { } given && given != Timeout.InfiniteTimeSpan
        ? (long)Math.Ceiling(given.TotalMilliseconds)
        : null;
}
