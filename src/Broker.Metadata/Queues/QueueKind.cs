namespace Broker.Metadata;

/// <summary>
/// What clients receive jobs from. Code decides by it only in switch expressions that name every member, so that a new
/// kind does not compile until each feature has handled it. <see cref="QueueTraits"/> has the common decisions.
/// </summary>
internal enum QueueKind
{
    /// <summary>A topic that the share group of the same name owns.</summary>
    Native,

    /// <summary>A replicated queue with an AMQP 0-9-1 declaration.</summary>
    Declared,

    /// <summary>A replicated queue that ends with the connection that created it.</summary>
    Temporary,

    /// <summary>The waiting messages of a delayed exchange, which is also its dead-letter exchange.</summary>
    Delay,

    /// <summary>A declared queue in one broker's memory, without a topic or a share group.</summary>
    Transient,

    /// <summary>The replies to one channel. It is in one broker's memory, and not in the metadata.</summary>
    DirectReply,

    /// <summary>An ordinary topic named <c>*.dlq</c>, which the share group of the same name reads.</summary>
    DeadLetters,

    /// <summary>The share group of a durable AMQP 1.0 subscription.</summary>
    Subscription,

    /// <summary>Any other share group. The topics that it reads do not belong to it.</summary>
    ShareGroup,
}

/// <summary>A queue's place in its lifecycle. A later member takes precedence over an earlier one.</summary>
internal enum QueueState
{
    Live,

    /// <summary>Its topic is a copy from another cluster that has not been cut over.</summary>
    Copying,

    /// <summary>Its topic is being restored from a backup.</summary>
    Restoring,

    /// <summary>Its deletion has begun, and can still be refused or abandoned.</summary>
    Deleting,
}
