using System.Text;
using System.Text.Unicode;
using Broker.Amqp.Wire;

namespace Broker.Amqp.Messages;

/// <summary>The descriptor codes of message sections.</summary>
internal enum Section : byte
{
    Header = 0x70,
    DeliveryAnnotations,
    MessageAnnotations,
    Properties,
    ApplicationProperties,
    Data,
    Sequence,
    Value,
    Footer,
}

/// <summary>How a record's value stands for a message's body. The numbers are stored.</summary>
internal enum BodyKind : byte
{
    None = 0,
    Data = 1,
    String = 2,
    Binary = 3,

    /// <summary>The value holds the encoded body sections.</summary>
    Encoded = 4,
}

/// <summary>A validated message, read in place. An absent section is null.</summary>
internal ref struct Sections
{
    private static readonly string[] Names =
    [
        "amqp:header:list", "amqp:delivery-annotations:map", "amqp:message-annotations:map", "amqp:properties:list",
        "amqp:application-properties:map", "amqp:data:binary", "amqp:amqp-sequence:list", "amqp:amqp-value:*",
        "amqp:footer:map",
    ];

    public Encoded Header;
    public Encoded Annotations;
    public Encoded Properties;
    public Encoded ApplicationProperties;

    /// <summary>The content of the last body section.</summary>
    public Encoded Body;

    public BodyKind Kind;

    /// <summary>The extent of the body sections, which is empty and at the end if there are none.</summary>
    public int BodyStart;
    public int BodyEnd;

    /// <exception cref="AmqpFault">The message is malformed.</exception>
    public static Sections Parse(ReadOnlySpan<byte> message)
    {
        var found = new Sections { BodyStart = message.Length, BodyEnd = message.Length };
        int seen = 0;
        Section previous = 0;
        for (int at = 0, end; at < message.Length; at = end)
        {
            end = at + TypeValidator.Measure(message[at..]);
            var whole = new Encoded(message[at..end]);
            Section section = TypeOf(whole);
            Encoded content = whole.Described;
            bool isBody = section is Section.Data or Section.Sequence or Section.Value;
            int bit = 1 << ((isBody ? Section.Data : section) - Section.Header);
            bool isRepeated = (seen & bit) != 0;
            if (isRepeated && (section != previous || section is not (Section.Data or Section.Sequence)))
                throw AmqpFault.Malformed($"The message has an unexpected {section} section.");
            if (!Fits(section, content))
                throw AmqpFault.Malformed($"The message's {section} section has the wrong type.");

            (seen, previous) = (seen | bit, section);
            if (isBody)
            {
                found.Body = content;
                found.Kind = isRepeated ? BodyKind.Encoded : KindOf(section, content);
                (found.BodyStart, found.BodyEnd) = (isRepeated ? found.BodyStart : at, end);
            }
            else if (section == Section.Header)
                found.Header = content;
            else if (section == Section.MessageAnnotations)
                found.Annotations = content;
            else if (section == Section.Properties)
                found.Properties = content;
            else if (section == Section.ApplicationProperties)
                found.ApplicationProperties = content;
        }

        return found;
    }

    /// <exception cref="AmqpFault">The value is not a section.</exception>
    public static Section TypeOf(Encoded section)
    {
        Encoded descriptor = section.IsDescribed ? section.Descriptor : default;
        long index = descriptor.IsText
            ? Array.IndexOf(Names, Encoding.ASCII.GetString(descriptor.Content))
            : descriptor.Integer - (long)Section.Header ?? -1;
        return index >= 0 && index < Names.Length
            ? Section.Header + (byte)index
            : throw AmqpFault.Malformed("The message contains a value that is not a section.");
    }

    private static bool Fits(Section section, Encoded content) => section switch
    {
        Section.Value => true,
        Section.Data => content.IsBinary,
        Section.Header or Section.Properties or Section.Sequence => content.IsList || content.IsNull,
        _ => content.IsMap || content.IsNull,
    };

    private static BodyKind KindOf(Section section, Encoded content) => section switch
    {
        Section.Data => BodyKind.Data,
        Section.Value when content.IsString && Utf8.IsValid(content.Content) => BodyKind.String,
        Section.Value when content.IsBinary => BodyKind.Binary,
        _ => BodyKind.Encoded,
    };
}

/// <summary>Positions in the header and properties sections.</summary>
internal static class Field
{
    public const int Durable = 0;
    public const int Priority = 1;
    public const int TimeToLive = 2;
    public const int DeliveryCount = 4;

    public const int MessageId = 0;
    public const int UserId = 1;
    public const int To = 2;
    public const int Subject = 3;
    public const int ReplyTo = 4;
    public const int CorrelationId = 5;
    public const int ContentType = 6;
    public const int ContentEncoding = 7;
    public const int AbsoluteExpiryTime = 8;
    public const int CreationTime = 9;
    public const int GroupId = 10;
    public const int GroupSequence = 11;
}
