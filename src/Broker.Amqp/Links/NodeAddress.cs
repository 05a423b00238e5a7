using Broker.Server.Queues.Messaging;

namespace Broker.Amqp.Links;

/// <summary>Parses addresses, also in the forms of ActiveMQ and RabbitMQ.</summary>
internal static class NodeAddress
{
    /// <param name="isQueue">The kind that a capability or an annotation declares. A prefix overrides it.</param>
    public static DestinationName Parse(string address, bool? isQueue) =>
        After("queue://", address) is { } queue ? new(queue, true)
        : After("topic://", address) is { } topic ? new(topic, false)
        : After("/queues/", address) is { } escaped ? new(Uri.UnescapeDataString(escaped), true)
        : new(address, isQueue);

    private static string? After(string prefix, string address) =>
        address.StartsWith(prefix, StringComparison.Ordinal) ? address[prefix.Length..] : null;
}
