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
internal readonly record struct DestinationName(string Name, bool? IsQueue)
{
    /// <summary>Whether the address has RabbitMQ's form.</summary>
    public bool IsPath { get; private init; }

    /// <summary>Whether it names a queue of the connection's virtual host.</summary>
    public bool IsInHost { get; init; }

    /// <summary>Parses an address, also in the forms of ActiveMQ and RabbitMQ.</summary>
    /// <param name="isQueue">The kind that a capability or an annotation declares. A prefix overrides it.</param>
    public static DestinationName Parse(string address, bool? isQueue) =>
        After("queue://", address) is { } queue ? new(queue, true)
        : After("topic://", address) is { } topic ? new(topic, false)
        : After("/queues/", address) is { } escaped ? new(Uri.UnescapeDataString(escaped), true) { IsPath = true }
        : new(address, isQueue);

    private static string? After(string prefix, string address) =>
        address.StartsWith(prefix, StringComparison.Ordinal) ? address[prefix.Length..] : null;
}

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
