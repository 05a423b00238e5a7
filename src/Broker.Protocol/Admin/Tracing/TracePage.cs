namespace Broker.Protocol.Admin.Tracing;

/// <summary>What one step of a trace has found. A page can be empty, although later ones are not.</summary>
/// <param name="Gaps">The parts of the range that could not be searched.</param>
/// <param name="Records">The records that this step has scanned.</param>
/// <param name="Bytes">Their approximate size.</param>
/// <param name="PartitionsDone">The partitions that all steps so far have finished.</param>
/// <param name="Next">Where the next step starts; null after the last one.</param>
public sealed record TracePage(
    IReadOnlyList<TracedRecord> Matches,
    IReadOnlyList<TraceGap> Gaps,
    long Records,
    long Bytes,
    int PartitionsDone,
    int Partitions,
    string? Next);

/// <param name="Cause"><c>deleted</c>, <c>in-transaction</c>, <c>unavailable</c> or <c>unreadable</c>.</param>
public sealed record TraceGap(string Topic, int Partition, string Cause, string Detail);

/// <summary>One stored copy of a message. Its texts are cut to 256 characters.</summary>
/// <param name="Timestamp">Unix milliseconds.</param>
public sealed record TracedRecord(string Topic, int Partition, long Offset, long Timestamp)
{
    public string? Key { get; init; }

    public string? MessageId { get; init; }

    public string? CorrelationId { get; init; }

    /// <summary>The exchange to which an AMQP 0-9-1 client published it; null for the default exchange.</summary>
    public string? Exchange { get; init; }

    public string? RoutingKey { get; init; }

    /// <summary>The name under which an AMQP 0-9-1 client declared the topic's queue.</summary>
    public string? Queue { get; init; }

    public string? VirtualHost { get; init; }

    /// <summary>Set if the record is a dead letter.</summary>
    public TracedLetter? DeadLetter { get; init; }

    /// <summary>The topic's groups that the caller may describe. A queue's own group is first.</summary>
    public IReadOnlyList<TracedGroup> Groups { get; init; } = [];

    /// <summary>False if a coordinator is unavailable or too old, or the topic has too many groups.</summary>
    public bool HasAllGroups { get; init; }
}

/// <summary>What one group has done with a record.</summary>
/// <param name="State">
/// For a consumer group, <c>passed</c> or <c>not-reached</c>. For a queue or share group, <c>waiting</c>,
/// <c>delayed</c>, <c>locked</c>, <c>in-transaction</c>, <c>dead-lettering</c>, <c>finished</c>, <c>not-reached</c>
/// or <c>unknown</c>. How a job was finished is not stored.
/// </param>
public sealed record TracedGroup(string Group, bool IsShareGroup, string State)
{
    /// <summary>The deliveries so far, including one in progress. Null if unknown, as for a finished job.</summary>
    public int? DeliveryCount { get; init; }

    /// <summary>The end of its delay or retry backoff, in Unix milliseconds.</summary>
    public long? DelayedUntil { get; init; }

    /// <summary>The client id of the consumer that holds the lock; null if the leader does not know it.</summary>
    public string? ClientId { get; init; }

    public string? Host { get; init; }
}

/// <summary>Where a dead letter has failed, as its headers state.</summary>
/// <param name="Group">The group or, after a dead-letter exchange, the queue.</param>
/// <param name="State">
/// <c>waiting</c>, <c>handled</c> (or purged), <c>redriven</c>, <c>skipped</c> by a redrive, or <c>unknown</c>.
/// After a dead-letter exchange, <c>routed</c>.
/// </param>
public sealed record TracedLetter(string Group, string Reason, string State)
{
    /// <summary>The position of the original record. A dead-letter exchange does not record it.</summary>
    public string? Topic { get; init; }

    public int? Partition { get; init; }

    public long? Offset { get; init; }

    public int? DeliveryCount { get; init; }

    public string? Error { get; init; }
}
