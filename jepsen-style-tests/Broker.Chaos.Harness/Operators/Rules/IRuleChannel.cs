namespace Broker.Chaos.Harness.Operators.Rules;

internal enum Settling
{
    Ack,
    Reject,
    Requeue,
}

/// <summary>
/// An AMQP 0-9-1 channel in confirm mode. A <see cref="RefusalException"/> is a channel error, and a
/// <see cref="RetryException"/> an unknown outcome. Both close the channel. Only publishes may overlap.
/// </summary>
internal interface IRuleChannel : IAsyncDisposable
{
    /// <summary>Returns whether the message was confirmed, and not returned.</summary>
    Task<bool> PublishAsync(string exchange, PublishedMessage message);

    /// <summary>Null if the queue has no ready message.</summary>
    Task<QueuedMessage?> GetAsync(string queue);

    /// <summary>Settles all deliveries. The broker has applied the outcomes once the channel is disposed.</summary>
    Task SettleAsync(string queue, Settling outcome);

    /// <summary>Returns the number of messages that the broker reports as deleted.</summary>
    Task<long> DeleteQueueAsync(string queue, bool ifEmpty);

    /// <inheritdoc cref="DeleteQueueAsync"/>
    Task<long> PurgeAsync(string queue);
}
