using System.Text;
using Broker.Amqp.Links;
using Broker.Amqp.Wire;
using Broker.Metadata.Fields;
using Broker.Protocol.Records;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Routing;

namespace Broker.Amqp.Messages;

/// <summary>Carries types between the two AMQP versions. The record headers, which both read, are only text.</summary>
internal static class BasicTypes
{
    private const long MaxSeconds = 253_402_300_799;

    /// <summary>The types whose bytes are the same in both versions, with their AMQP 1.0 format code.</summary>
    private static readonly (FieldKind Kind, byte Code)[] Numbers =
    [
        (FieldKind.U8, 0x50), (FieldKind.I8, 0x51), (FieldKind.U16, 0x60), (FieldKind.I16, 0x61),
        (FieldKind.U32, 0x70), (FieldKind.I32, 0x71), (FieldKind.F32, 0x72), (FieldKind.I64, 0x81),
        (FieldKind.F64, 0x82),
    ];

    /// <summary>Null beyond the year 9999, which clients cannot decode.</summary>
    public static long? MillisecondsOf(long? seconds) => seconds is >= 0 and <= MaxSeconds ? seconds * 1000 : null;

    /// <summary>Tables and arrays, which application properties cannot be, become JSON.</summary>
    public static void WriteApplicationProperties(FieldTable headers, WireBuffer into)
    {
        int map = into.Begin((byte)Section.ApplicationProperties, isMap: true), count = 0;
        foreach (var (name, value) in headers.Fields.Take(MessageRecord.MaxProperties).DistinctBy(each => each.Name))
        {
            into.String(Encoding.UTF8.GetBytes(name));
            Write(value, into);
            count += 2;
        }

        into.End(map, count);
    }

    /// <summary>Adds the types and fields of an AMQP 1.0 message, except its unvalidated user-id.</summary>
    public static BasicProperties Refine(IncomingRecord record, BasicProperties properties)
    {
        Envelope envelope = default;
        HashSet<string> replaced = [];
        foreach (RecordHeaderView header in record.Headers)
        {
            if (header.Key.StartsWith("amqp."u8))
                envelope = header.Key.SequenceEqual(Envelope.HeaderUtf8) ? new Envelope(header.Value) : default;
            else if (envelope.IsPresent && replaced.Count < MessageRecord.MaxProperties)
                replaced.Add(Encoding.UTF8.GetString(header.Key));
        }

        try
        {
            return envelope.IsPresent ? Refine(Sections.Parse(envelope.BeforeBody), replaced, properties) : properties;
        }
        catch (AmqpFault)
        {
            // Any Kafka producer can write the envelope.
            return properties;
        }
    }

    private static BasicProperties Refine(Sections message, HashSet<string> replaced, BasicProperties properties)
    {
        Dictionary<string, FieldValue> typed = [];
        EncodedItems items = message.ApplicationProperties.Items;
        while (!items.IsEmpty && typed.Count < MessageRecord.MaxProperties)
        {
            Encoded key = items.Next(), value = items.Next();
            if (key.Scalar is string name && !replaced.Contains(name) && Read(value) is { IsMissing: false } field)
                typed[name] = field;
        }

        // An AMQP 0-9-1 responder uses it as a routing key.
        if (RabbitAddress.QueueOf(properties.ReplyTo) is { } queue)
            properties = properties with { ReplyTo = queue };
        return properties with
        {
            Headers = properties.Headers is not { } texts ? null : FieldTable.Of(
                texts.Fields.Select(each => (each.Name, typed.GetValueOrDefault(each.Name, each.Value)))),
            DeliveryMode = (byte)(message.Header[Field.Durable].Boolean == true ? 2 : 1),
            Priority = (byte?)message.Header[Field.Priority].Integer ?? properties.Priority,
            Timestamp = message.Properties[Field.CreationTime].Integer is > 0 and long time ? time / 1000 : null,
        };
    }

    /// <summary>Missing for a value that stays text.</summary>
    public static FieldValue Read(Encoded value)
    {
        byte code = value.Code;
        if (Array.Find(Numbers, each => each.Code == code).Kind is not FieldKind.Missing and var kind)
            return FieldValue.From(kind, value.Content.ToArray());
        return value switch
        {
            { IsBinary: true } => FieldValue.From(FieldKind.Bytes, value.Content.ToArray()),
            { Boolean: { } flag } => FieldValue.Of(flag),
            { Code: 0x54, Integer: { } small } => FieldValue.Of((int)small),
            { Code: 0x83, Integer: >= 0 and long time } => FieldValue.OfTimestamp(time / 1000),
            { Integer: { } number } => FieldValue.Of(number),
            _ => default,
        };
    }

    private static void Write(FieldValue value, WireBuffer into)
    {
        if (Array.Find(Numbers, each => each.Kind == value.Kind).Code is not 0 and byte code)
            into.Raw([code, .. value.Payload.Span]);
        else if (value.AsBool is { } flag)
            into.Boolean(flag);
        else if (MillisecondsOf(value.AsTimestamp) is { } time)
            into.Timestamp(time);
        else if (value.Kind == FieldKind.Bytes)
            into.Binary(value.Payload.Span);
        else if (FieldText.Of(value) is { } text)
            RecordMessage.WriteText(text, into);
        else
            into.Null();
    }
}
