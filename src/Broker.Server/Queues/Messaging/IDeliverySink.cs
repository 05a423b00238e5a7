using Broker.Server.Routing;

namespace Broker.Server.Queues.Messaging;

/// <summary>After <see cref="Refused"/> or <see cref="Incomplete"/>, the sink must have stopped its consumer.</summary>
internal enum SendResult
{
    Sent,

    /// <summary>The client cannot take this message. That counts as a failed delivery.</summary>
    Refused,

    /// <summary>The client got only a part of it.</summary>
    Incomplete,

    /// <summary>The client does not get it, so it uses no credit. The sink settles it later.</summary>
    Withheld,
}

/// <summary>The protocol's side of a <see cref="Consumer"/>. It is called in the connection's serial.</summary>
internal interface IDeliverySink
{
    /// <summary>False while the protocol's window or the socket is full.</summary>
    bool IsWritable { get; }

    /// <summary>Completes when <see cref="IsWritable"/> or the credit may have changed, and at a stop.</summary>
    Task WhenProgress();

    /// <summary>Encodes the message that <see cref="SendAsync"/> may send next.</summary>
    /// <returns>Its size in bytes, or null if the client filters it out. It is then accepted unsent.</returns>
    int? Encode(IncomingRecord record, int failures);

    ValueTask<SendResult> SendAsync(Delivery delivery);

    /// <summary>No message follows at once, so buffers can be released.</summary>
    void OnPageEnd();

    /// <summary>A drain has ended, and the rest of the credit is void.</summary>
    void OnDrained(long unusedCredit)
    {
    }

    /// <summary>A message is ready, and there is no credit for it.</summary>
    void OnStarved()
    {
    }

    /// <summary>The client can no longer settle the delivery.</summary>
    void Forget(Delivery delivery)
    {
    }

    /// <param name="isApplied">False if its lock was lost or the outcome is unknown.</param>
    void Confirm(Delivery delivery, bool isApplied)
    {
    }

    /// <summary>The client has stalled or was replaced. The sink must stop the consumer, and report why.</summary>
    void OnEvicted(RouteError reason);

    /// <summary>The consumer is disposed, and its last transaction and settlement have ended.</summary>
    void OnClosed();
}
