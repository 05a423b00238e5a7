using System.Text;
using Broker.Amqp.Links;
using Broker.Amqp.Wire;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Protocol.Records;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Routing;

namespace Broker.Amqp.Messages;

/// <summary>
/// An AMQP 1.0 message in the form that exchanges route. Its record has the envelopes of both versions: one keeps its
/// sections, and the other its exchange and routing key, which dead-lettering and AMQP 0-9-1 consumers need.
/// </summary>
internal sealed class RoutedMessage
{
    private readonly OutgoingRecord _basic;
    private readonly BodyKind _kind;

    /// <exception cref="AmqpFault">Its <c>x-cc</c> annotation is invalid.</exception>
    public RoutedMessage(MessageRecord message, RabbitAddress address, bool isInDefaultHost)
    {
        // An outbox counts the bytes of every value.
        Record = _basic = message.Record with { Value = message.Record.Value.GetValueOrDefault() };
        BasicMessage routed = new(address.Exchange, address.Key, default, Record.Value!.Value);

        // Such a route is what readers assume of a record that has none.
        if (address.IsQueue && isInDefaultHost && !message.HasExtraKeys)
        {
            Pending = new(routed, headers: default, Record, isMandatory: true);
            return;
        }

        IReadOnlyList<KeyValuePair<string, byte[]?>> own = Record.Headers!;
        var envelope = new Envelope(own[^1].Value);
        var sections = Sections.Parse(envelope.BeforeBody);
        BasicProperties properties = PropertiesOf(own, sections.Annotations);
        routed = routed with { Properties = properties.ToBytes(), HiddenKeys = ExtraKeysOf(sections.Annotations) };
        (_basic, _kind) = (BasicRecord.Write(routed, properties), envelope.Kind);
        KeyValuePair<string, byte[]?>[] headers =
        [
            .. own.SkipLast(1).Where(each => !IsRoute(each.Key)), .. _basic.Headers!.Where(each => IsRoute(each.Key)),
            new(Envelope.Header, Annotate(envelope, sections.Annotations, address)),
        ];

        // An application property with the name of these headers is no routing key.
        FieldTable matched = (properties.Headers ?? default).Without("CC").With("BCC", routed.HiddenKeys);
        Record = Record with { Headers = headers };
        Pending = new(routed, matched, Record, isMandatory: true);
    }

    public OutgoingRecord Record { get; }

    public PendingMessage Pending { get; }

    /// <summary>For a delayed exchange, which keeps only the AMQP 0-9-1 form of a message.</summary>
    /// <exception cref="AmqpFault">That form cannot represent the body.</exception>
    public PendingMessage Delayed() => _kind is BodyKind.Data or BodyKind.None
        ? new(Pending.Message, Pending.Headers, _basic, isMandatory: true)
        : throw new AmqpFault(
            AmqpFault.NotImplemented,
            "A delayed exchange delays only a body of one data section. For others, use x-opt-delivery-delay.");

    private static bool IsRoute(string header) =>
        header is BasicRecord.Envelope or QueueHeaders.ReplyTo or "amqp.exchange" or "amqp.routing-key";

    /// <summary>What an AMQP 0-9-1 consumer gets. As in RabbitMQ, annotations with "x-" become headers.</summary>
    private static BasicProperties PropertiesOf(IReadOnlyList<KeyValuePair<string, byte[]?>> own, Encoded annotations)
    {
        using var builder = new RecordBatchBuilder();
        using var reader = new RecordBatchReader();
        builder.Append(0, null, null, own);
        reader.Open(builder.Build());
        reader.TryRead(out RecordView view);
        var properties =
            BasicProperties.Parse(BasicRecord.Read(IncomingRecord.Of(view, 0), "", BasicTypes.Refine).Properties);

        OrderedDictionary<string, FieldValue> added = [];
        for (EncodedItems items = annotations.Items; !items.IsEmpty && added.Count < MessageRecord.MaxProperties;)
        {
            Encoded key = items.Next(), value = items.Next();
            if (key.Scalar is string name && name.StartsWith("x-", StringComparison.Ordinal) && FieldText.IsName(name)
                && !IsOfRoute(key) && FieldOf(value) is { IsMissing: false } field)
            {
                added[name] = field;
            }
        }

        var kept = (properties.Headers ?? default).Fields.Where(each => !added.ContainsKey(each.Name));
        return added.Count == 0
            ? properties
            : properties with { Headers = FieldTable.Of(kept.Concat(added.Select(each => (each.Key, each.Value)))) };
    }

    private static FieldValue FieldOf(Encoded value) =>
        value.IsText ? FieldText.Parse(value.Content) : BasicTypes.Read(value);

    private static FieldValue ExtraKeysOf(Encoded annotations)
    {
        Encoded list = annotations.Find(MessageRecord.ExtraKeysAnnotation);
        List<FieldValue> keys = [];
        bool isValid = list.IsList || list.IsNull;
        for (EncodedItems items = list.Items; isValid && !items.IsEmpty;)
        {
            Encoded key = items.Next();
            isValid = key is { IsString: true, Content.Length: <= TopologyNames.MaxBytes }
                && keys.Count < RouteMatcher.MaxExtraKeys;
            keys.Add(FieldOf(key));
        }

        return !isValid
            ? throw new AmqpFault(
                AmqpFault.InvalidField, $"x-cc must be a list of at most {RouteMatcher.MaxExtraKeys} routing keys.")
            : keys is [] ? default : FieldValue.OfArray(keys);
    }

    private static bool IsOfRoute(Encoded annotation) => annotation.IsText
        && (annotation.Content.SequenceEqual("x-exchange"u8) || annotation.Content.SequenceEqual("x-routing-key"u8));

    /// <summary>The envelope with RabbitMQ's annotations for the route, in place of any earlier ones.</summary>
    private static byte[] Annotate(Envelope envelope, Encoded annotations, RabbitAddress address)
    {
        WireBuffer into = new();
        Copy(envelope.BeforeBody, type => type < Section.MessageAnnotations);
        int map = into.Begin((byte)Section.MessageAnnotations, isMap: true), count = 4;
        for (EncodedItems items = annotations.Items; !items.IsEmpty;)
        {
            Encoded key = items.Next(), value = items.Next();
            if (IsOfRoute(key))
                continue;
            into.Value(key);
            into.Value(value);
            count += 2;
        }

        into.Symbol("x-exchange"u8);
        into.String(Encoding.UTF8.GetBytes(address.Exchange));
        into.Symbol("x-routing-key"u8);
        into.String(Encoding.UTF8.GetBytes(address.Key));
        into.End(map, count);
        Copy(envelope.BeforeBody, type => type > Section.MessageAnnotations);
        byte[] annotated = Envelope.Create(envelope.Kind, envelope.Origin, into.Written, envelope.AfterBody);
        into.Release();
        return annotated;

        void Copy(ReadOnlySpan<byte> sections, Func<Section, bool> selects)
        {
            for (var items = new EncodedItems(sections); !items.IsEmpty;)
            {
                Encoded section = items.Next();
                if (selects(Sections.TypeOf(section)))
                    into.Raw(section.Bytes);
            }
        }
    }
}
