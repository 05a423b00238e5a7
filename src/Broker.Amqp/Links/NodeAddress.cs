namespace Broker.Amqp.Links;

/// <summary>The queue or topic that an address names, also in the forms of ActiveMQ and RabbitMQ.</summary>
/// <param name="IsQueue">Null if the client did not declare the kind.</param>
internal readonly record struct NodeAddress(string Name, bool? IsQueue)
{
    /// <param name="isQueue">The kind that a capability or an annotation declares. A prefix overrides it.</param>
    public static NodeAddress Parse(string address, bool? isQueue) =>
        After("queue://", address) is { } queue ? new(queue, true)
        : After("topic://", address) is { } topic ? new(topic, false)
        : After("/queues/", address) is { } escaped ? new(Uri.UnescapeDataString(escaped), true)
        : new(address, isQueue);

    private static string? After(string prefix, string address) =>
        address.StartsWith(prefix, StringComparison.Ordinal) ? address[prefix.Length..] : null;
}
