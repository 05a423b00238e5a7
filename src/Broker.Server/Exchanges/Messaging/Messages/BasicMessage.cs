using System.Text;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;

namespace Broker.Server.Exchanges.Messaging.Messages;

/// <summary>An AMQP 0-9-1 message. Its bytes never change.</summary>
/// <param name="Properties">The flags and the list of its content header; see <see cref="BasicProperties"/>.</param>
internal sealed record BasicMessage(
    string Exchange, string RoutingKey, ReadOnlyMemory<byte> Properties, ReadOnlyMemory<byte> Body) : IRoutedProperties
{
    /// <summary>The <c>BCC</c> header, which consumers do not see, but which also routes a dead letter.</summary>
    public FieldValue HiddenKeys { get; init; }

    /// <summary>The broker wrote its <c>x-death</c> header. A publisher's own is not interpreted.</summary>
    public bool IsDeadLetter { get; init; }

    public ReadOnlyMemory<byte> ValueOf(string property)
    {
        var all = BasicProperties.Parse(Properties);
        return property == "timestamp"
            ? Encoding.ASCII.GetBytes($"{all.Timestamp}")
            : all[property == "message_id" ? BasicField.MessageId : BasicField.CorrelationId] ?? default;
    }
}
