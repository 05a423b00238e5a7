using System.Text;
using System.Text.Unicode;
using Broker.Metadata.Fields;
using Broker.Protocol.Records;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;

namespace Broker.Amqp.Rabbit;

/// <summary>A delivery from another broker, which is to be stored like the messages of this one's clients.</summary>
internal sealed class ImportedMessage
{
    private const string DeliveryCount = "x-delivery-count";

    /// <summary>In a copy at the source: what publishing the copy would change, or would act on again.</summary>
    private const string Original = "x-broker-original";

    private readonly byte[] _encoded;
    private readonly ReadOnlyMemory<byte> _exchange;
    private readonly ReadOnlyMemory<byte> _routingKey;

    /// <summary>As they were published. Null if they are malformed.</summary>
    private readonly BasicProperties? _properties;

    /// <param name="properties">The flags and the list of the content header.</param>
    public ImportedMessage(byte[] exchange, byte[] routingKey, byte[] properties, bool isRedelivered)
    {
        (_exchange, _routingKey, _encoded, IsRedelivered) = (exchange, routingKey, properties, isRedelivered);
        if (BasicProperties.TryParse(properties) is not { } parsed)
        {
            Returns = isRedelivered ? 1 : 0;
            return;
        }

        // A quorum queue adds the count, and here it starts again. Any other header of that name is the publisher's.
        FieldTable received = parsed.Headers ?? default, headers = received;
        if (headers[DeliveryCount].AsInteger is { } count && (isRedelivered || count == 0))
            (Returns, headers) = (count, headers.Without(DeliveryCount));
        if (headers[Original].AsTable is { } original)
        {
            (_exchange, _routingKey, IsRedelivered) = (original["exchange"].Payload, original["key"].Payload, true);
            headers = headers.Without(Original).Without(QueueHeaders.Redriven).With("CC", original["CC"]);
            if (original["user-id"] is { IsMissing: false } user)
                parsed = parsed.With(BasicField.UserId, user.Payload.ToArray());
        }

        _properties = headers == received ? parsed : parsed with { Headers = headers.IsEmpty ? null : headers };
    }

    /// <summary>The source has delivered it before, so it may be a duplicate.</summary>
    public bool IsRedelivered { get; }

    /// <summary>How much of the source's delivery limit it has used.</summary>
    public long Returns { get; }

    /// <summary>What consumers of this broker will not receive unchanged; null for nothing.</summary>
    public string? Loss =>
        _properties?[BasicField.UserId] is not null ? "the user-id, which this cluster has not verified"
        : !Utf8.IsValid(_routingKey.Span) || !Utf8.IsValid(_exchange.Span) ? "a routing key that is not UTF-8"
        : null;

    /// <summary>The record's headers. Its value is the body.</summary>
    /// <exception cref="FormatException">The properties are invalid.</exception>
    public IReadOnlyList<KeyValuePair<string, byte[]?>> ToHeaders()
    {
        try
        {
            BasicProperties properties = _properties ?? BasicProperties.Parse(_encoded);
            BasicMessage message = new(
                Encoding.UTF8.GetString(_exchange.Span), Encoding.UTF8.GetString(_routingKey.Span),
                properties.ToBytes(), default)
            {
                // A client may have published the history, in which a later dead letter would seem to be in a cycle.
                IsDeadLetter = DeathHistory.EndsWithRejection(properties.Headers ?? default),
            };
            return BasicRecord.Write(message, properties).Headers!;
        }
        catch (ReplyException invalid)
        {
            throw new FormatException(invalid.Message);
        }
    }

    /// <summary>
    /// The properties of a copy for the source's default exchange. It reaches only the queue that its routing key
    /// names, passes that queue's deduplication, and is later imported as the original.
    /// </summary>
    public byte[] ToCopy()
    {
        if (_properties is null)
            return _encoded;
        FieldTable headers = _properties.Headers ?? default;
        FieldTable original = FieldTable.Of(("exchange", Text(_exchange)), ("key", Text(_routingKey)))
            .With("CC", headers["CC"])
            .With("user-id", _properties[BasicField.UserId] is { } user ? Text(user) : default);
        headers = headers.Without("CC").With(Original, FieldValue.Of(original))
            .With(QueueHeaders.Redriven, FieldValue.Of(true));
        return (_properties with { Headers = headers, UserId = null }).ToBytes();

        static FieldValue Text(ReadOnlyMemory<byte> bytes) => FieldValue.From(FieldKind.Text, bytes);
    }
}
