using Broker.Client.Metadata;
using Broker.Client.Queues;

namespace Broker.Client.Hosting;

/// <summary>How one instance of a topic handler runs. Immutable; validated when the host starts.</summary>
public sealed record HandlerOptions : CommonHandlerOptions
{
    /// <summary>
    /// The part of <see cref="CommonHandlerOptions.MaxConcurrency"/> that is kept for partitions without a running
    /// call, one for each. Zero or more, and below that limit; default: an eighth of it, rounded.
    /// </summary>
    public int? ReservedConcurrency { get; init; }

    /// <summary>Which records are processed in order. Default: those with the same key.</summary>
    public RecordOrdering Ordering { get; init; }

    /// <summary>
    /// The maximum handler calls per second, evenly spaced and including retries. At least 0.001; default: no limit.
    /// </summary>
    public double? RateLimit { get; init; }

    /// <summary>
    /// The topic that receives failed records; not one that the handler reads. Default: <c>GROUP.dlq</c>. With an empty
    /// name, no record is ever skipped: a failed one blocks its key and its partition's commits.
    /// </summary>
    public string? DeadLetterTopic { get; init; }

    /// <summary>
    /// The maximum records buffered, counted from each partition's first unfinished record. The limit is divided among
    /// the partitions. At least 1; default 10,000.
    /// </summary>
    public int MaxBufferedRecords { get; init; } = 10_000;

    /// <summary>
    /// The maximum bytes of buffered records, and separately of an exactly-once handler's uncommitted output. A
    /// partition can exceed its share by one record, or by the output of its running calls. At least 1; default 32 MiB.
    /// </summary>
    public long MaxBufferedBytes { get; init; } = 32 << 20;

    /// <summary>The consumer's options. The handler overrides AutoCommit and AutoStoreOffsets.</summary>
    public ConsumerOptions Consumer { get; init; } = new();

    /// <summary>Whether the calls' output and the input's offsets are committed in transactions.</summary>
    internal bool IsExactlyOnce { get; init; }

    internal int Attempts => MaxAttempts ?? 5;

    internal string DeadLetterTarget => DeadLetterTopic ?? DeadLetterConfigs.DefaultNameOf(Consumer.GroupId!);

    internal TimeSpan BackoffAfter(int failures) => new RetryOptions
    {
        RetryBackoff = RetryBackoff ?? TimeSpan.FromMilliseconds(200),
        RetryBackoffMax = MaxBackoff,
    }.PauseAfter(failures);

    internal HandlerOptions Validated(string group, string[] topics)
    {
        Validate(Require);
        Require(MaxBufferedRecords > 0, "MaxBufferedRecords must be at least 1");
        Require(MaxBufferedBytes > 0, "MaxBufferedBytes must be at least 1");
        Require(Enum.IsDefined(Ordering), "Ordering must be Key, Partition or None");
        Require(RateLimit is null or >= 0.001, "RateLimit must be at least 0.001; omit it for no limit");
        Require(
            DrainTimeout < Consumer.MaxProcessingTime,
            "DrainTimeout must be an hh:mm:ss below Consumer.MaxProcessingTime");
        Require((uint)(ReservedConcurrency ?? 0) < MaxConcurrency, "ReservedConcurrency must be 0 to MaxConcurrency-1");
        Require(topics.Length > 0, "name at least one topic");
        foreach (string topic in DeadLetterTopic is null or "" ? topics : topics.Append(DeadLetterTopic))
        {
            Require(
                TopicNames.IsValid(topic),
                $"'{topic}' is not a valid topic name; use 1 to 249 ASCII letters, digits, '.', '_' and '-'");
        }

        HandlerOptions result = this with
        {
            StalledAfter = StalledAfter ?? 4 * StuckAfter,
            Consumer = Consumer with
            {
                GroupId = Consumer.GroupId ?? group,
                AutoCommit = !IsExactlyOnce,
                AutoStoreOffsets = false,
            },
        };
        Require(
            !topics.Contains(result.DeadLetterTarget),
            $"DeadLetterTopic must not be '{result.DeadLetterTarget}', which the handler reads; set another");
        return result;

        void Require(bool condition, string message)
        {
            if (!condition)
                throw new ArgumentException($"handler '{group}': {message}");
        }
    }
}
