using Broker.Metadata.Fields;

namespace Broker.Server.Messaging.Messages;

/// <summary>An AMQP 0-9-1 message. Its bytes never change.</summary>
/// <param name="Properties">The flags and the list of its content header; see <see cref="BasicProperties"/>.</param>
internal sealed record BasicMessage(
    string Exchange, string RoutingKey, ReadOnlyMemory<byte> Properties, ReadOnlyMemory<byte> Body)
{
    /// <summary>The <c>BCC</c> header, which consumers do not see, but which also routes a dead letter.</summary>
    public FieldValue HiddenKeys { get; init; }

    /// <summary>The broker wrote its <c>x-death</c> header. A publisher's own is not interpreted.</summary>
    public bool IsDeadLetter { get; init; }
}
