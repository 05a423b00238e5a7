using Broker.Server.Routing;

namespace Broker.Server.Queues.Messaging;

/// <summary>A message from a client.</summary>
/// <param name="Size">Its memory in bytes.</param>
/// <param name="Tag">Its number in the client's protocol.</param>
/// <param name="Address">Null if the sink has one destination.</param>
internal readonly record struct Publication(
    IPublishSink Sink, OutgoingRecord Record, int Size, long Tag, bool NeedsConfirmation,
    DestinationName? Address = null);

/// <summary>The queue or topic that a client names.</summary>
/// <param name="IsQueue">Null if the client did not declare the kind.</param>
internal readonly record struct DestinationName(string Name, bool? IsQueue);

/// <summary>The protocol's side of a <see cref="Publisher"/>. It is called in the connection's serial.</summary>
internal interface IPublishSink
{
    /// <summary>Cancelled when the sender closes, which ends its wait for a quota.</summary>
    CancellationToken Stopping { get; }

    Task<Routed<Destination>> ResolveAsync(DestinationName? address);

    /// <summary>Reports each message outside a transaction exactly once, when it is committed or has failed.</summary>
    /// <param name="results">Null after an internal error: the client gets no outcome, and sends them again.</param>
    void Confirm(List<Publication> batch, ProduceResult[]? results);

    /// <summary>Keeps its destination until <see cref="Release"/>: a transaction can outlive a sender.</summary>
    void Hold();

    void Release();
}
