namespace Broker.Workflows.Migration.RabbitMq;

/// <summary>
/// How often a message may return to a source queue. A quorum queue counts every return, also that by a lost
/// connection, and drops or dead-letters the message at the one that exceeds the limit.
/// </summary>
/// <param name="Returns">Null for no limit.</param>
/// <param name="IsExact">False if it is that of the target's queue: AMQP does not show the source's policies.</param>
internal readonly record struct DeliveryLimit(long? Returns, bool IsExact)
{
    /// <summary>That of a quorum queue from RabbitMQ 4.0 on.</summary>
    public const long Default = 20;

    /// <summary>Whether a kill may return many new messages without any of them needing a copy.</summary>
    public bool AllowsRounds => !IsNear(1);

    /// <summary>Whether the message must be replaced with a copy before the move waits for the target.</summary>
    public bool IsNear(long returns) => returns > 0 && returns + 1 >= Returns;

    public bool Drops(long returns) => returns >= Returns;

    public bool MayDrop(long returns) => Drops(returns) || (returns > 0 && !IsExact);
}
