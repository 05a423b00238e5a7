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

    /// <summary>
    /// Leaves out the largest headers, and counts them in <c>x-omitted-headers</c>. Properties cannot span frames, and
    /// a client that disconnects at an oversized one would get the message again for ever.
    /// </summary>
    public BasicMessage Shorten(int maxPropertyBytes)
    {
        const int FieldOverhead = 6, MarkBytes = 32;
        var properties = BasicProperties.Parse(Properties);
        FieldTable headers = properties.Headers ?? default;
        long free = maxPropertyBytes - MarkBytes - (Properties.Length - headers.Encoded.Length);
        List<(string, FieldValue)> kept =
        [
            .. headers.Fields.Where(each => FieldText.IsName(each.Name)).OrderBy(each => each.Value.Payload.Length)
                .TakeWhile(each =>
                    (free -= FieldOverhead + Encoding.UTF8.GetByteCount(each.Name) + each.Value.Payload.Length) >= 0),
        ];
        kept.Add(("x-omitted-headers", FieldValue.Of(headers.Fields.Count() - kept.Count)));
        return this with { Properties = (properties with { Headers = FieldTable.Of(kept) }).ToBytes() };
    }
}
