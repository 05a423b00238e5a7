using System.Globalization;
using System.Text;
using Broker.Amqp.Wire;
using Broker.Protocol.Records;
using Broker.Server.Routing;

namespace Broker.Amqp.Messages;

/// <summary>The record that stores an AMQP message. Its value is a slice of the message.</summary>
internal sealed class MessageRecord
{
    public const string PropertyPrefix = "amqp.";

    /// <summary>The headers that show the fields of the properties section, by position.</summary>
    public static readonly string?[] PropertyHeaders =
    [
        "amqp.message-id", null, null, "amqp.subject", "amqp.reply-to", "amqp.correlation-id", "amqp.content-type",
        "amqp.content-encoding", null, null, "amqp.group-id",
    ];

    /// <summary>Bounds the objects that one message needs.</summary>
    public const int MaxProperties = 1000;

    private const long DefaultPriority = 4;
    private const long MaxHeaderNumber = 999_999_999_999_999_999;

    /// <param name="isRelayed">The link has no address, so the message must have one.</param>
    /// <exception cref="AmqpFault">The message is malformed.</exception>
    public MessageRecord(ReadOnlyMemory<byte> message, long origin, bool isRelayed = false)
    {
        ReadOnlySpan<byte> bytes = message.IsEmpty ? throw AmqpFault.Malformed("The message is empty.") : message.Span;
        var sections = Sections.Parse(bytes);
        ReadOnlyMemory<byte>? key = null, value = null;
        if (sections.Kind == BodyKind.Encoded)
            value = message[sections.BodyStart..sections.BodyEnd];
        else if (sections.Kind != BodyKind.None)
            value = message[(sections.BodyEnd - sections.Body.Content.Length)..sections.BodyEnd];
        if (TextOf(sections.Annotations.Find(KeyAnnotation)) is { } text)
            key = text;
        HasExtraKeys = !sections.Annotations.Find(ExtraKeysAnnotation).IsNull;

        AddApplicationProperties(sections.ApplicationProperties);
        EncodedItems properties = sections.Properties.Items;
        foreach (string? name in PropertyHeaders)
        {
            Encoded field = properties.Next();
            if (name is not null && !field.IsNull)
                Headers.Add(new(name, TextOf(field)));
        }

        if (sections.Header[Field.Priority].Integer is >= 0 and not DefaultPriority and long priority)
            Headers.Add(new(QueueHeaders.Priority, [(byte)('0' + Math.Min(priority, 9))]));
        AddTime(QueueHeaders.DeliverAt, sections.Annotations.Find("x-opt-delivery-time"u8));
        AddTime(QueueHeaders.Delay, sections.Annotations.Find("x-opt-delivery-delay"u8));
        RefuseRepetition(sections.Annotations.Find("x-opt-delivery-repeat"u8));
        RefuseRepetition(sections.Annotations.Find("x-opt-delivery-cron"u8));

        AddTime(QueueHeaders.TimeToLive, sections.Header[Field.TimeToLive]);
        AddTime(QueueHeaders.ExpiresAt, sections.Properties[Field.AbsoluteExpiryTime]);

        // Last, so that headers which others append later can be told from those of the message.
        Headers.Add(new(
            Envelope.Header,
            Envelope.Create(sections.Kind, origin, bytes[..sections.BodyStart], bytes[sections.BodyEnd..])));
        Record = new OutgoingRecord(key, value) { Headers = Headers };
        Size = message.Length + 256 + Headers.Sum(header => 96 + (2 * header.Key.Length) + (header.Value?.Length ?? 0));
        if (isRelayed)
        {
            Address = sections.Properties[Field.To].Scalar as string
                ?? throw new AmqpFault(AmqpFault.InvalidField, "A message on a link without an address needs 'to'.");
            long? type = sections.Annotations.Find("x-opt-jms-dest"u8).Integer;
            IsForQueue = type is 0 or 1 ? type == 0 : null;
        }
    }

    public static ReadOnlySpan<byte> KeyAnnotation => "x-opt-kafka-key"u8;

    public static ReadOnlySpan<byte> ExtraKeysAnnotation => "x-cc"u8;

    public OutgoingRecord Record { get; }

    /// <summary>Whether it lists further routing keys.</summary>
    public bool HasExtraKeys { get; }

    /// <summary>Its approximate size in memory.</summary>
    public int Size { get; }

    /// <summary>The destination of a relayed message.</summary>
    public string? Address { get; }

    /// <summary>Whether a JMS client declared that destination a queue or a topic.</summary>
    public bool? IsForQueue { get; }

    private List<KeyValuePair<string, byte[]?>> Headers { get; } = [];

    /// <summary>Strings and binaries as they are, other scalars as text, and the rest in AMQP's encoding.</summary>
    private static byte[]? TextOf(Encoded value) => value switch
    {
        { IsNull: true } => null,
        { IsText: true } or { IsBinary: true } => value.Content.ToArray(),
        { Scalar: bool flag } => (flag ? "true"u8 : "false"u8).ToArray(),
        { Scalar: { } scalar } => Encoding.UTF8.GetBytes(Convert.ToString(scalar, CultureInfo.InvariantCulture)!),
        _ => value.Bytes.ToArray(),
    };

    /// <summary>Maps the scheduling properties of ActiveMQ and Artemis.</summary>
    private static string? TimeHeaderOf(string property) => property switch
    {
        "AMQ_SCHEDULED_DELAY" => QueueHeaders.Delay,
        "_AMQ_SCHED_DELIVERY" => QueueHeaders.DeliverAt,
        _ => null,
    };

    /// <summary>To deliver such a message once would silently drop its other deliveries.</summary>
    private static void RefuseRepetition(Encoded schedule)
    {
        if (TextOf(schedule) is not (null or [] or [(byte)'0']))
        {
            throw new AmqpFault(
                AmqpFault.NotImplemented,
                "Repeating and cron schedules are not supported. Send one delayed message for each delivery.");
        }
    }

    private static bool IsNumber(ReadOnlySpan<byte> text) =>
        text.Length is > 0 and <= 18 && !text.ContainsAnyExceptInRange((byte)'0', (byte)'9');

    private void AddApplicationProperties(Encoded map)
    {
        int count = 0;
        for (EncodedItems items = map.Items; !items.IsEmpty;)
        {
            Encoded key = items.Next(), value = items.Next();
            if (!key.IsText)
                throw AmqpFault.Malformed("The name of an application property is not a string.");
            if (++count > MaxProperties)
            {
                throw new AmqpFault(
                    AmqpFault.ResourceLimitExceeded, $"A message has at most {MaxProperties} application properties.");
            }

            string name = Encoding.UTF8.GetString(key.Content);
            byte[]? text = TextOf(value);
            string? alias = text is null ? null : TimeHeaderOf(name);
            if ((alias is not null || QueueHeaders.IsSchedule(name)) && !IsNumber(text))
                throw new AmqpFault(AmqpFault.InvalidField, $"The property {name} must be a number of milliseconds.");
            if (name is "AMQ_SCHEDULED_REPEAT" or "AMQ_SCHEDULED_CRON")
                RefuseRepetition(value);
            if (alias is not null)
                Headers.Add(new(alias, text));
            if (!name.StartsWith(PropertyPrefix, StringComparison.Ordinal))
                Headers.Add(new(name, text));
        }
    }

    // Clients send 0 for "not set".
    private void AddTime(string header, Encoded value)
    {
        if (value.Integer is > 0 and long time)
            Headers.Add(QueueHeaders.Number(header, Math.Min(time, MaxHeaderNumber)));
    }
}
