using System.Text.RegularExpressions;

namespace Broker.Client.Hosting;

/// <summary>How one instance of a handler runs. Immutable; validated when the host starts.</summary>
public sealed partial record HandlerOptions
{
    internal static readonly TimeSpan SafeCallTimeout = TimeSpan.FromMinutes(5);

    private Choice<CircuitBreakerOptions?> _circuitBreaker;
    private Choice<TimeSpan?> _callTimeout;

    /// <summary>
    /// The maximum concurrent handler calls. The same number limits the records that are failing: it is divided among
    /// their partitions, and a partition that has used its share starts no new record. At least 1; default 16.
    /// </summary>
    public int MaxConcurrency { get; init; } = 16;

    /// <summary>
    /// The part of <see cref="MaxConcurrency"/> that is kept for partitions without a running call, one for each. Zero
    /// or more, and below that limit; default: an eighth of it, rounded.
    /// </summary>
    public int? ReservedConcurrency { get; init; }

    /// <summary>Which records are processed in order. Default: those with the same key.</summary>
    public RecordOrdering Ordering { get; init; }

    /// <summary>
    /// The maximum handler calls per second, evenly spaced and including retries. At least 0.001; default: no limit.
    /// </summary>
    public double? RateLimit { get; init; }

    /// <summary>The attempts for one record before it counts as failed. At least 1; default 5.</summary>
    public int MaxAttempts { get; init; } = 5;

    /// <summary>
    /// The backoff before the first retry. It doubles with each retry, with jitter. Positive and below one day; default
    /// 200 ms.
    /// </summary>
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The maximum backoff. Positive and below one day; default 30 s.</summary>
    public TimeSpan RetryBackoffMax { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Return false to fail the record without retrying. Default: retry all.</summary>
    public Func<Exception, bool>? ShouldRetry { get; init; }

    /// <summary>
    /// Pauses the handler while all of its calls fail, instead of failing records. Default: none, or one with its own
    /// defaults with <see cref="ClientOptions.Defaults"/> 1.4.
    /// </summary>
    public CircuitBreakerOptions? CircuitBreaker
    {
        get => _circuitBreaker.Get(this);
        init => _circuitBreaker.Set(this, value);
    }

    /// <summary>
    /// The topic that receives failed records; not one that the handler reads. Without it, a failed record blocks its
    /// key and its partition's commits, and is retried indefinitely if its error is retriable.
    /// </summary>
    public string? DeadLetterTopic { get; init; }

    /// <summary>
    /// The maximum records buffered, counted from each partition's first unfinished record. The limit is divided among
    /// the partitions. At least 1; default 10,000.
    /// </summary>
    public int MaxBufferedRecords { get; init; } = 10_000;

    /// <summary>
    /// The maximum bytes of buffered records. A partition can exceed its share by one record. At least 1; default 32
    /// MiB.
    /// </summary>
    public long MaxBufferedBytes { get; init; } = 32 << 20;

    /// <summary>
    /// How long a shutdown or rebalance waits for handlers before cancelling them. Zero or more, and below the
    /// consumer's <see cref="ConsumerOptions.MaxProcessingTime"/>; default 15 s.
    /// </summary>
    public TimeSpan DrainTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// A record in progress for this long is logged, and degrades the health check. Positive and below one day; default
    /// 30 s.
    /// </summary>
    public TimeSpan StuckAfter { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The health check fails if running calls block others, and none has started or ended for this long. Positive;
    /// default: four times <see cref="StuckAfter"/>.
    /// </summary>
    public TimeSpan? StalledAfter { get; init; }

    /// <summary>
    /// A call that takes longer is cancelled, and fails with a <see cref="TimeoutException"/>. One that ignores its
    /// token is left running after another second, and can overlap with later calls. Positive and below one day;
    /// default: no limit, or 5 min with <see cref="ClientOptions.Defaults"/> 1.4.
    /// </summary>
    public TimeSpan? CallTimeout { get => _callTimeout.Get(this); init => _callTimeout.Set(this, value); }

    /// <summary>The consumer's options. AutoCommit is always on, and AutoStoreOffsets always off.</summary>
    public ConsumerOptions Consumer { get; init; } = new();

    internal HandlerOptions WithDefaults() => this with
    {
        CallTimeout = _callTimeout.Or(SafeCallTimeout),
        CircuitBreaker = _circuitBreaker.Or(new())?.WithSafeDefaults(ShouldRetry is not null),
    };

    internal HandlerOptions Validated(string group, string[] topics)
    {
        Require(MaxConcurrency > 0, "MaxConcurrency must be at least 1");
        Require(MaxAttempts > 0, "MaxAttempts must be at least 1");
        Require(MaxBufferedRecords > 0, "MaxBufferedRecords must be at least 1");
        Require(MaxBufferedBytes > 0, "MaxBufferedBytes must be at least 1");
        Require(Enum.IsDefined(Ordering), "Ordering must be Key, Partition or None");
        Require(RateLimit is null or >= 0.001, "RateLimit must be at least 0.001; omit it for no limit");
        Require(RetryBackoff is { Ticks: > 0, Days: 0 }, "RetryBackoff must be a positive hh:mm:ss below a day");
        Require(RetryBackoffMax is { Ticks: > 0, Days: 0 }, "RetryBackoffMax must be a positive hh:mm:ss below a day");
        Require(
            DrainTimeout >= TimeSpan.Zero && DrainTimeout < Consumer.MaxProcessingTime,
            "DrainTimeout must be an hh:mm:ss below Consumer.MaxProcessingTime");
        Require(StuckAfter is { Ticks: > 0, Days: 0 }, "StuckAfter must be a positive hh:mm:ss below a day");
        Require(CallTimeout is null or { Ticks: > 0, Days: 0 }, "CallTimeout must be a positive hh:mm:ss below a day");
        Require(StalledAfter is null or { Ticks: > 0 }, "StalledAfter must be a positive hh:mm:ss");
        CircuitBreaker?.Validate(Require);
        Require((uint)(ReservedConcurrency ?? 0) < MaxConcurrency, "ReservedConcurrency must be 0 to MaxConcurrency-1");
        Require(topics.Length > 0, "name at least one topic");
        Require(!topics.Contains(DeadLetterTopic), "DeadLetterTopic must not be a topic that the handler reads");
        foreach (string topic in DeadLetterTopic is null ? topics : topics.Append(DeadLetterTopic))
        {
            Require(
                TopicName().IsMatch(topic),
                $"'{topic}' is not a valid topic name; use 1 to 249 ASCII letters, digits, '.', '_' and '-'");
        }

        return this with
        {
            StalledAfter = StalledAfter ?? 4 * StuckAfter,
            Consumer = Consumer with
            {
                GroupId = Consumer.GroupId ?? group,
                AutoCommit = true,
                AutoStoreOffsets = false,
            },
        };

        void Require(bool condition, string message)
        {
            if (!condition)
                throw new ArgumentException($"handler '{group}': {message}");
        }
    }

    [GeneratedRegex(@"^(?!\.\.?\z)[A-Za-z0-9._-]{1,249}\z")]
    private static partial Regex TopicName();
}
