namespace Broker.Protocol.Admin;

/// <summary>The AMQP and HTTP consumers of a share group, and its dead letters.</summary>
/// <param name="DeadLetters">
/// The records of its dead-letter topic that were neither redriven nor received. Null if it has no such topic, if that
/// is unavailable, or if the caller may not describe it.
/// </param>
internal sealed record QueueUsage(IReadOnlyList<QueueReceiver> Consumers, long? DeadLetters)
{
    /// <summary>Null if the caller may not describe the configs.</summary>
    public QueuePolicies? Policies { get; init; }

    /// <summary>The exclusive or single active consumer; null if there is none, or that is unknown.</summary>
    public ActiveConsumer? ActiveConsumer { get; init; }

    /// <summary>The slowest other readers, as of the last minute. Null if only consumers were requested.</summary>
    public IReadOnlyList<QueueReader>? Readers { get; init; }
}
