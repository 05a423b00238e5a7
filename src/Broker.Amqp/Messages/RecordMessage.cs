using System.Text;
using System.Text.Unicode;
using Broker.Amqp.Wire;
using Broker.Protocol.Records;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Routing;

namespace Broker.Amqp.Messages;

/// <summary>Encodes a record as an AMQP message: the original one if it has an <see cref="Envelope"/>.</summary>
internal static class RecordMessage
{
    private static readonly byte[] DeadLetterPrefix = Encoding.ASCII.GetBytes(QueueHeaders.DeadLetterPrefix);
    private static readonly byte[] PropertyPrefix = Encoding.ASCII.GetBytes(MessageRecord.PropertyPrefix);
    private static readonly byte[] TimeToLive = Encoding.ASCII.GetBytes(QueueHeaders.TimeToLive);
    private static readonly byte[] ExpiresAt = Encoding.ASCII.GetBytes(QueueHeaders.ExpiresAt);

    /// <summary>Replaces the contents of <paramref name="into"/> with a valid message, whatever the record.</summary>
    /// <param name="failures">The earlier deliveries, which are added to the header's delivery count.</param>
    /// <returns>The message's <see cref="Envelope.Origin"/>, or 0 if it did not come from AMQP.</returns>
    public static long Write(IncomingRecord record, int failures, WireBuffer into)
    {
        Envelope envelope = default;
        bool hasAdditions = false, expires = false;
        foreach (RecordHeaderView header in record.Headers)
        {
            if (header.Key.SequenceEqual(Envelope.HeaderUtf8))
                envelope = new Envelope(header.Value);
            else if (envelope.IsPresent && header.Key.StartsWith(PropertyPrefix))
                envelope = default; // A Kafka application copied the headers and then set properties of its own.
            else
                hasAdditions |= envelope.IsPresent || header.Key.StartsWith(DeadLetterPrefix);
            expires |= header.Key.SequenceEqual(TimeToLive) || header.Key.SequenceEqual(ExpiresAt);
        }

        into.Length = 0;
        if (envelope.IsPresent && TryRestore(record, envelope, new Changes(failures, hasAdditions, !expires), into))
            return envelope.Origin;

        into.Length = 0;
        Convert(record, failures, into);
        return 0;
    }

    private static bool TryRestore(IncomingRecord record, Envelope envelope, Changes changes, WireBuffer into)
    {
        into.Raw(envelope.BeforeBody);
        WriteBody(record, envelope.Kind, into);
        into.Raw(envelope.AfterBody);
        try
        {
            var sections = Sections.Parse(into.Written);
            bool hasExpiry = sections.Header[Field.TimeToLive].Integer > 0
                || sections.Properties[Field.AbsoluteExpiryTime].Integer > 0;
            changes = changes with { ClearsExpiry = changes.ClearsExpiry && hasExpiry };
        }
        catch (AmqpFault)
        {
            return false;
        }

        if (changes != default)
            Rewrite(record, changes, into);
        return into.Length > 0;
    }

    private static void Rewrite(IncomingRecord record, Changes changes, WireBuffer into)
    {
        byte[] original = [.. into.Written];
        var sections = Sections.Parse(original);
        bool rewritesHeader = changes.Failures > 0 || changes.ClearsExpiry, adds = changes.HasAdditions;
        into.Length = 0;
        if (rewritesHeader)
            WriteHeader(sections.Header, changes, into);
        for (var items = new EncodedItems(original); !items.IsEmpty;)
        {
            Encoded section = items.Next();
            Section type = Sections.TypeOf(section);
            if (adds && type >= Section.ApplicationProperties)
            {
                WriteApplicationProperties(record, sections.ApplicationProperties, onlyAdditions: true, into);
                adds = false;
            }

            bool isReplaced = (type == Section.Header && rewritesHeader)
                || (type == Section.ApplicationProperties && changes.HasAdditions);
            if (type == Section.Properties && changes.ClearsExpiry)
                WriteWithoutExpiry(section.Described, into);
            else if (!isReplaced)
                into.Raw(section.Bytes);
        }

        if (adds)
            WriteApplicationProperties(record, default, onlyAdditions: true, into);
    }

    private static void WriteHeader(Encoded header, Changes changes, WireBuffer into)
    {
        int list = into.Begin((byte)Section.Header);
        into.Value(header[Field.Durable]);
        into.Value(header[Field.Priority]);
        into.Value(changes.ClearsExpiry ? default : header[Field.TimeToLive]);
        into.Boolean(false);
        into.UInt((uint)Math.Clamp(header[Field.DeliveryCount].Integer ?? 0, 0, int.MaxValue) + (uint)changes.Failures);
        into.End(list, 5);
    }

    private static void WriteWithoutExpiry(Encoded properties, WireBuffer into)
    {
        int list = into.Begin((byte)Section.Properties), count = 0;
        for (EncodedItems items = properties.Items; !items.IsEmpty; count++)
        {
            Encoded field = items.Next();
            into.Value(count == Field.AbsoluteExpiryTime ? default : field);
        }

        into.End(list, count);
    }

    private static void Convert(IncomingRecord record, int failures, WireBuffer into)
    {
        var fields = new byte[]?[MessageRecord.PropertyHeaders.Length];
        BasicMessage? routed = BasicRecord.Restore(record);
        BasicProperties? basic = routed is null ? null : BasicProperties.Parse(routed.Properties);
        byte? priority = basic?.Priority;
        foreach (RecordHeaderView header in record.Headers)
        {
            if (Ascii.Equals(header.Key, QueueHeaders.Priority) && header.Value is [>= (byte)'0' and <= (byte)'9'])
                priority = (byte)(header.Value[0] - '0');
            else if (FieldOf(header.Key) is >= 0 and int at && header.HasValue && Utf8.IsValid(header.Value))
                fields[at] = header.Value.ToArray();
        }

        // A list of the durable flag, and of the priority if there is one.
        ReadOnlySpan<byte> durable = priority is { } level ? [0xc0, 4, 2, 0x41, 0x50, level] : [0xc0, 2, 1, 0x41];
        WriteHeader(new Encoded(durable), new Changes(failures, false, false), into);
        WriteAnnotations(record, routed, into);
        long created = BasicTypes.MillisecondsOf(basic?.Timestamp) ?? record.Timestamp;
        int list = into.Begin((byte)Section.Properties);
        for (int i = 0; i < fields.Length; i++)
        {
            if (i == Field.CreationTime && created >= 0)
                into.Timestamp(created);
            else if (i == Field.UserId && basic?[BasicField.UserId] is { } user)
                into.Binary(user.Span);
            else if (fields[i] is { } text && i is not (Field.ContentType or Field.ContentEncoding))
                into.String(text);
            else if (fields[i] is { } symbol && Ascii.IsValid(symbol))
                into.Symbol(symbol);
            else
                into.Null();
        }

        into.End(list, fields.Length);
        if (basic is not null)
            BasicTypes.WriteApplicationProperties(basic.Headers ?? default, into);
        else if (record.HeaderCount > 0)
            WriteApplicationProperties(record, default, onlyAdditions: false, into);
        WriteBody(record, BodyKind.Data, into);
    }

    /// <param name="routed">The record as an AMQP 0-9-1 message. Its route gets RabbitMQ's annotations.</param>
    private static void WriteAnnotations(IncomingRecord record, BasicMessage? routed, WireBuffer into)
    {
        if (record.Key is null && routed is null)
            return;
        int map = into.Begin((byte)Section.MessageAnnotations, isMap: true), count = 0;
        if (record.Key is { } key)
            Add(MessageRecord.KeyAnnotation, key.Span);
        if (routed is not null)
        {
            Add("x-exchange"u8, Encoding.UTF8.GetBytes(routed.Exchange));
            Add("x-routing-key"u8, Encoding.UTF8.GetBytes(routed.RoutingKey));
        }

        into.End(map, count);

        void Add(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
        {
            into.Symbol(name);
            WriteText(value, into);
            count += 2;
        }
    }

    /// <summary>The position in the properties section that a header fills, or -1.</summary>
    private static int FieldOf(ReadOnlySpan<byte> key) => Ascii.Equals(key, QueueHeaders.GroupId) ? Field.GroupId
        : key.StartsWith(PropertyPrefix) ? Array.IndexOf(MessageRecord.PropertyHeaders, Encoding.UTF8.GetString(key))
        : -1;

    /// <summary>Writes headers over the original properties. The last header of a name wins.</summary>
    private static void WriteApplicationProperties(
        IncomingRecord record, Encoded original, bool onlyAdditions, WireBuffer into)
    {
        OrderedDictionary<string, byte[]?> headers = [];
        foreach (RecordHeaderView header in record.Headers)
        {
            if (header.Key.SequenceEqual(Envelope.HeaderUtf8))
                onlyAdditions = false;
            if (!header.Key.StartsWith(PropertyPrefix) && (!onlyAdditions || header.Key.StartsWith(DeadLetterPrefix))
                && headers.Count < MessageRecord.MaxProperties)
            {
                headers[Encoding.UTF8.GetString(header.Key)] = header.HasValue ? header.Value.ToArray() : null;
            }
        }

        int map = into.Begin((byte)Section.ApplicationProperties, isMap: true), count = headers.Count;
        for (EncodedItems items = original.Items; !items.IsEmpty;)
        {
            Encoded key = items.Next(), value = items.Next();
            if (key.Scalar is string name && headers.ContainsKey(name))
                continue;
            into.Value(key);
            into.Value(value);
            count++;
        }

        foreach ((string name, byte[]? value) in headers)
        {
            into.String(Encoding.UTF8.GetBytes(name));
            if (value is null)
                into.Null();
            else
                WriteText(value, into);
        }

        into.End(map, 2 * count);
    }

    public static void WriteText(ReadOnlySpan<byte> value, WireBuffer into)
    {
        if (Utf8.IsValid(value))
            into.String(value);
        else
            into.Binary(value);
    }

    // A Kafka application may have copied the envelope to a record with another value.
    private static void WriteBody(IncomingRecord record, BodyKind kind, WireBuffer into)
    {
        if (record.Value is not { } value)
        {
            if (kind != BodyKind.None)
                into.Raw(0, 0x53, (byte)Section.Value, 0x40);
        }
        else if (kind == BodyKind.Encoded)
        {
            into.Raw(value.Span);
        }
        else if (kind != BodyKind.None || !value.IsEmpty)
        {
            into.Descriptor((byte)(kind is BodyKind.String or BodyKind.Binary ? Section.Value : Section.Data));
            if (kind == BodyKind.String)
                WriteText(value.Span, into);
            else
                into.Binary(value.Span);
        }
    }

    /// <param name="HasAdditions">Headers were added after the message was stored, as to a dead letter.</param>
    /// <param name="ClearsExpiry">The record no longer expires, so a client must not discard it as expired.</param>
    private readonly record struct Changes(int Failures, bool HasAdditions, bool ClearsExpiry);
}
