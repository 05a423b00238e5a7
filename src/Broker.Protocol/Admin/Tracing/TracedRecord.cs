namespace Broker.Protocol.Admin.Tracing;

/// <summary>One stored copy of a message. Its texts are cut to 256 characters, and binary data is in Base64.</summary>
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

    /// <summary>Whether it is in a transient queue, whose id is then the <see cref="Topic"/>.</summary>
    public bool IsTransient { get; init; }

    /// <summary>Set if the record is a dead letter.</summary>
    public TracedLetter? DeadLetter { get; init; }

    /// <summary>The topic's groups that the caller may describe. A queue's own group is first.</summary>
    public IReadOnlyList<TracedGroup> Groups { get; init; } = [];

    /// <summary>False if a coordinator is unavailable, or the topic has too many groups.</summary>
    public bool HasAllGroups { get; init; }
}
