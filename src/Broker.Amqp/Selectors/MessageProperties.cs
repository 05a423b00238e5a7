using System.Text;
using Broker.Amqp.Messages;
using Broker.Amqp.Wire;
using Broker.Protocol.Records;
using Broker.Server.Queues.Selectors;

namespace Broker.Amqp.Selectors;

/// <summary>Gives selectors the typed properties and header fields of AMQP messages.</summary>
internal static class MessageProperties
{
    /// <summary>The value of a property whose type selectors do not know. It is not null, and equals nothing.</summary>
    private static readonly object Opaque = new();

    /// <exception cref="AmqpFault">The selector is invalid or exceeds a limit.</exception>
    public static Selector ParseSelector(string text)
    {
        try
        {
            return Selector.Parse(text);
        }
        catch (FormatException invalid)
        {
            throw new AmqpFault(AmqpFault.InvalidField, invalid.Message);
        }
    }

    /// <inheritdoc cref="TypedProperties"/>
    public static void ReadStored(in RecordView record, Selector selector, object?[] values)
    {
        // As in RecordMessage, a later property header means that a Kafka application has only copied the envelope.
        Envelope envelope = default;
        bool hasAdditions = false;
        foreach (RecordHeaderView header in record.Headers)
        {
            if (header.Key.StartsWith("amqp."u8))
                envelope = header.Key.SequenceEqual(Envelope.HeaderUtf8) ? new Envelope(header.Value) : default;
            else
                hasAdditions |= envelope.IsPresent;
        }

        try
        {
            if (envelope.IsPresent)
                Read(Sections.Parse(envelope.BeforeBody), selector.Identifiers, values);
        }
        catch (AmqpFault)
        {
            // Any producer can write the header. The record is then delivered with its text headers.
        }

        if (envelope.IsPresent && hasAdditions)
            ReadAdditions(record, selector.Identifiers, values);
    }

    public static void Read(in Sections message, Dictionary<string, int> identifiers, object?[] values)
    {
        for (EncodedItems items = message.ApplicationProperties.Items; !items.IsEmpty;)
        {
            Encoded key = items.Next(), value = items.Next();
            if (key.Scalar is string name && identifiers.TryGetValue(name, out int at))
                values[at] = ValueOf(value);
        }

        foreach ((string name, int at) in identifiers)
        {
            if (name.StartsWith("JMS", StringComparison.Ordinal))
                values[at] = HeaderField(message, name) ?? values[at];
        }
    }

    /// <summary>Headers after the envelope replace its properties, as in the message that is delivered.</summary>
    private static void ReadAdditions(in RecordView record, Dictionary<string, int> identifiers, object?[] values)
    {
        bool isAdded = false;
        foreach (RecordHeaderView header in record.Headers)
        {
            if (isAdded && identifiers.TryGetValue(Encoding.UTF8.GetString(header.Key), out int at))
                values[at] = header.HasValue ? new HeaderText(Encoding.UTF8.GetString(header.Value)) : null;
            isAdded |= header.Key.SequenceEqual(Envelope.HeaderUtf8);
        }
    }

    private static object? HeaderField(in Sections message, string name) => name switch
    {
        "JMSDeliveryMode" => message.Header[Field.Durable].Boolean == true ? "PERSISTENT" : "NON_PERSISTENT",
        "JMSPriority" => message.Header[Field.Priority].Integer ?? 4,
        "JMSMessageID" => IdOf(message.Properties[Field.MessageId]),
        "JMSCorrelationID" => IdOf(message.Properties[Field.CorrelationId]),
        "JMSTimestamp" => message.Properties[Field.CreationTime].Integer ?? 0,
        "JMSExpiration" => message.Properties[Field.AbsoluteExpiryTime].Integer ?? 0,
        "JMSType" => ValueOf(message.Properties[Field.Subject]),
        "JMSXGroupID" => ValueOf(message.Properties[Field.GroupId]),
        "JMSXGroupSeq" => ValueOf(message.Properties[Field.GroupSequence]),
        "JMSXUserID" when message.Properties[Field.UserId] is { IsBinary: true } user =>
            Encoding.UTF8.GetString(user.Content),
        _ => null,
    };

    /// <summary>An id as a JMS client shows it.</summary>
    private static object? IdOf(Encoded id) => id.IsBinary
        ? $"ID:AMQP_BINARY:{Convert.ToHexString(id.Content)}"
        : id.Scalar switch
        {
            Guid uuid => $"ID:AMQP_UUID:{uuid}",
            (long or ulong) and var number => $"ID:AMQP_ULONG:{number}",
            var other => other as string,
        };

    private static object? ValueOf(Encoded value) => value.Scalar switch
    {
        null => value.IsNull ? null : Opaque,
        float single => (double)single,
        ulong large => (double)large,
        Guid uuid => uuid.ToString(),
        var other => other,
    };
}
