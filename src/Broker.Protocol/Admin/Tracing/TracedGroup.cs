namespace Broker.Protocol.Admin.Tracing;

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
