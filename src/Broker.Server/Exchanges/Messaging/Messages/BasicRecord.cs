using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Protocol.Records;
using Broker.Server.Exchanges.Services;
using Broker.Server.Routing;

namespace Broker.Server.Exchanges.Messaging.Messages;

/// <summary>
/// Stores a message as a record (docs/design/other-protocols.md). The body is the value. Other protocols see the
/// properties as text headers, and a last header keeps them byte for byte: a version, flags, the exchange and the
/// routing key with one byte of length each, the hidden keys with four, the property list, and with a user-id a
/// signature (docs/design/access-control.md).
/// </summary>
internal static class BasicRecord
{
    public const string Envelope = "amqp.basic";

    private const byte Version = 1;
    private const byte DeadLetterFlag = 1;
    private const byte SignedFlag = 2;
    private const int SignatureBytes = HMACSHA256.HashSizeInBytes;
    private const long MaxExpirationMs = 315_360_000_000;

    /// <summary>Bounds the objects that one message needs. Further headers are only in the envelope.</summary>
    private const int MaxHeaders = 1000;

    private static readonly (BasicField Field, string Header)[] Texts =
    [
        (BasicField.MessageId, QueueHeaders.MessageId), (BasicField.CorrelationId, QueueHeaders.CorrelationId),
        (BasicField.ReplyTo, QueueHeaders.ReplyTo), (BasicField.Type, "amqp.subject"),
        (BasicField.AppId, "amqp.app-id"),
        (BasicField.ContentType, "amqp.content-type"), (BasicField.ContentEncoding, "amqp.content-encoding"),
    ];

    /// <param name="properties">Those of the message.</param>
    /// <param name="signer">Signs a message with a user-id, which the caller must have validated.</param>
    /// <exception cref="ReplyException">The expiration is invalid, or a name is too long.</exception>
    public static OutgoingRecord Write(
        BasicMessage message, BasicProperties properties, MessageKeyCreated? signer = null)
    {
        List<KeyValuePair<string, byte[]?>> headers = [];
        foreach ((string name, FieldValue value) in properties.Headers?.Fields.Take(MaxHeaders) ?? [])
        {
            if (!IsProperty(name))
                headers.Add(new(name, FieldText.Of(value)));
        }

        foreach ((BasicField field, string name) in Texts)
        {
            if (properties[field] is { } text)
                headers.Add(new(name, text.ToArray()));
        }

        if (properties[BasicField.UserId] is { } user)
            headers.Add(new("amqp.user-id", user.ToArray()));
        AddNumber("amqp.timestamp", properties.Timestamp);
        AddNumber(QueueHeaders.Priority, properties.Priority);
        AddNumber(QueueHeaders.TimeToLive, properties.Expiration is { } expiration ? ParseTtl(expiration) : null);
        (byte[] exchange, byte[] key) = (ShortText(message.Exchange), ShortText(message.RoutingKey));
        if (exchange.Length > 0)
            headers.AddRange(new("amqp.exchange", exchange), new("amqp.routing-key", key));

        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(length, message.HiddenKeys.Payload.Length);
        signer = properties[BasicField.UserId] is null ? null : signer;
        int flags = (message.IsDeadLetter ? DeadLetterFlag : 0) | (signer is null ? 0 : SignedFlag);
        byte[] envelope =
        [
            Version, (byte)flags, (byte)exchange.Length, .. exchange, (byte)key.Length, .. key,
            .. length, .. message.HiddenKeys.Payload.Span, .. message.Properties.Span,
        ];
        if (signer is not null)
            envelope = [.. envelope, .. SignatureOf(envelope, message.Body.Span, signer)];
        headers.Add(new(Envelope, envelope));
        return new(null, message.Body) { Headers = headers };

        void AddNumber(string name, long? number)
        {
            if (number is not null)
                headers.Add(QueueHeaders.Number(name, number.Value));
        }
    }

    /// <summary>A topic is partitioned by routing key, so the messages of one key keep their order.</summary>
    public static OutgoingRecord For(
        Destination target, OutgoingRecord record, string routingKey, FieldTable headers = default,
        bool isMandatory = false) =>
        target.Kind.RoutesWhenDue && DelayQueues.DelayOf(headers) is { } delay
            ? DelayedMessage.Wrap(record, delay, isMandatory)
        : target.Kind.OwnsRecords || routingKey == "" ? record
        : record with { Key = Encoding.UTF8.GetBytes(routingKey) };

    /// <summary>Returns a valid message, whatever the record.</summary>
    /// <param name="queue">The routing key of a record that another protocol wrote.</param>
    /// <param name="refine">Improves the properties of such a record.</param>
    /// <param name="signer">The message keeps its user-id only if this key has signed it.</param>
    public static BasicMessage Read(
        IncomingRecord record, string queue, Func<IncomingRecord, BasicProperties, BasicProperties>? refine = null,
        MessageKeyCreated? signer = null)
    {
        if (Restore(record) is { } stored)
        {
            if (!BasicProperties.Has(stored.Properties.Span, BasicField.UserId) || IsSigned(record, signer))
                return stored;
            BasicProperties anonymous = BasicProperties.Parse(stored.Properties) with { UserId = null };
            return stored with { Properties = anonymous.ToBytes() };
        }

        BasicProperties properties = Merge(new() { DeliveryMode = 2 }, record, first: 0);
        return new("", queue, (refine?.Invoke(record, properties) ?? properties).ToBytes(), record.Value ?? default);
    }

    private static bool IsProperty(string header) => header.StartsWith("amqp.", StringComparison.Ordinal);

    private static long ParseTtl(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long ms)
        && ms is >= 0 and <= MaxExpirationMs
            ? ms
            : throw new ReplyException(
                ReplyCode.PreconditionFailed, $"invalid expiration '{text}': use 0 to {MaxExpirationMs} milliseconds");

    private static byte[] ShortText(string name) => Encoding.UTF8.GetBytes(name) is { Length: <= byte.MaxValue } bytes
        ? bytes
        : throw new ReplyException(ReplyCode.PreconditionFailed, "a routing key has at most 255 bytes of UTF-8");

    private static byte[] SignatureOf(ReadOnlySpan<byte> envelope, ReadOnlySpan<byte> body, MessageKeyCreated key)
    {
        byte[] content = [.. SHA256.HashData(envelope), .. SHA256.HashData(body)];
        return HMACSHA256.HashData(Convert.FromHexString(key.Secret), content);
    }

    /// <summary>A header after the envelope changes the message, so only those of a dead letter may follow.</summary>
    private static bool IsSigned(IncomingRecord record, MessageKeyCreated? key)
    {
        scoped ReadOnlySpan<byte> envelope = default;
        foreach (RecordHeaderView header in record.Headers)
        {
            if (Ascii.Equals(header.Key, Envelope))
                envelope = header.Value;
            else if (!header.Key.StartsWith("broker-dlq-"u8))
                envelope = default;
        }

        return key is not null && envelope.Length > SignatureBytes && CryptographicOperations.FixedTimeEquals(
            envelope[^SignatureBytes..],
            SignatureOf(envelope[..^SignatureBytes], record.Value.GetValueOrDefault().Span, key));
    }

    /// <summary>Null if another protocol wrote the record. The user-id is not verified.</summary>
    /// <remarks>Any Kafka producer can write the envelope, or copy it and add headers of its own.</remarks>
    public static BasicMessage? Restore(IncomingRecord record)
    {
        (int seen, int firstAdded) = (0, 0);
        ReadOnlyMemory<byte> rest = default;
        foreach (RecordHeaderView header in record.Headers)
        {
            seen++;
            if (Ascii.Equals(header.Key, Envelope) && record.HeaderBytes.Span.Overlaps(header.Value, out int at))
                (rest, firstAdded) = (record.HeaderBytes.Slice(at, header.Value.Length), seen);
        }

        if (rest.Span is not [Version, var flags, ..])
            return null;
        rest = rest[2..Math.Max(2, rest.Length - ((flags & SignedFlag) == 0 ? 0 : SignatureBytes))];
        if (ReadName(ref rest) is not { } exchange || ReadName(ref rest) is not { } key
            || !BinaryPrimitives.TryReadInt32BigEndian(rest.Span, out int length)
            || length < 0 || length > rest.Length - sizeof(int)
            || BasicProperties.TryParse(rest[(sizeof(int) + length)..]) is not { } properties)
        {
            return null;
        }

        ReadOnlyMemory<byte> list =
            firstAdded == seen ? rest[(sizeof(int) + length)..] : Merge(properties, record, firstAdded).ToBytes();
        return new(exchange, key, list, record.Value ?? default)
        {
            HiddenKeys = length == 0 ? default : FieldValue.From(FieldKind.Array, rest.Slice(sizeof(int), length)),
            IsDeadLetter = (flags & DeadLetterFlag) != 0,
        };
    }

    private static string? ReadName(ref ReadOnlyMemory<byte> rest)
    {
        if (rest.Span is not [var length, .. var text] || length > text.Length || !Utf8.IsValid(text[..length]))
            return null;
        rest = rest[(1 + length)..];
        return Encoding.UTF8.GetString(text[..length]);
    }

    /// <summary>Applies the record's headers from a position on. The last one of a name wins.</summary>
    private static BasicProperties Merge(BasicProperties properties, IncomingRecord record, int first)
    {
        OrderedDictionary<string, FieldValue> added = [];
        foreach (RecordHeaderView header in record.Headers)
        {
            if (first-- > 0 || header.Key.Length > FieldTable.MaxNameBytes || !Utf8.IsValid(header.Key))
                continue;
            string name = Encoding.UTF8.GetString(header.Key);
            int known = Array.FindIndex(Texts, each => each.Header == name);
            long number = long.TryParse(header.Value, out long parsed) ? parsed : -1;
            if (known >= 0 && header is { HasValue: true, Value.Length: <= byte.MaxValue })
                properties = properties.With(Texts[known].Field, header.Value.ToArray());
            else if (name == QueueHeaders.Priority && number >= 0)
                properties = properties with { Priority = (byte)Math.Min(number, byte.MaxValue) };
            else if (name == QueueHeaders.TimeToLive && number is >= 0 and <= MaxExpirationMs)
                properties = properties with { Expiration = number.ToString(CultureInfo.InvariantCulture) };
            else if (name == "amqp.timestamp" && number >= 0)
                properties = properties with { Timestamp = number };
            else if (name is not (Envelope or "amqp.sections") && !QueueHeaders.IsSchedule(name)
                && added.Count < MaxHeaders)
                added[name] = header.HasValue ? FieldText.Parse(header.Value) : FieldValue.Void;
        }

        if (added.Count == 0)
            return properties;
        var kept = (properties.Headers ?? default).Fields
            .Where(each => !added.ContainsKey(each.Name) && FieldText.IsName(each.Name));
        return properties with { Headers = FieldTable.Of(kept.Concat(added.Select(each => (each.Key, each.Value)))) };
    }
}
