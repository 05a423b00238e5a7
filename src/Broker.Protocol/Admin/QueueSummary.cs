namespace Broker.Protocol.Admin;

/// <summary>The counts of a queue or share group. A count is null if it is unknown or hidden.</summary>
/// <param name="State"><c>Stable</c> if it has Kafka members, and otherwise <c>Empty</c>.</param>
/// <param name="Topics">The topics that it reads. A transient queue has none.</param>
public sealed record QueueSummary(QueueName Queue, string State, IReadOnlyList<string> Topics)
{
    /// <summary>Its Kafka members.</summary>
    public int? Members { get; init; }

    /// <summary>The consumers of all protocols.</summary>
    public int? Consumers { get; init; }

    /// <summary>The unfinished messages, including those in flight, delayed ones and pending dead letters.</summary>
    public long? Backlog { get; init; }

    /// <summary>The messages that consumers or transactions hold.</summary>
    public long? InFlight { get; init; }

    /// <summary>The messages that wait for their delivery time, a retry backoff or their delayed exchange.</summary>
    public long? Delayed { get; init; }

    /// <summary>The dead letters, or due messages of a delayed exchange, that wait for their destination.</summary>
    public long? PendingDeadLetters { get; init; }

    /// <summary>The records of its dead-letter topic that were neither redriven nor received.</summary>
    public long? DeadLetters { get; init; }

    /// <summary>The age of the oldest unfinished message; null without a backlog.</summary>
    public long? OldestAgeMs { get; init; }
}
