using System.Text;
using System.Text.Unicode;
using Broker.Protocol.Admin.Tracing;
using Broker.Protocol.Records;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Queues;
using Broker.Server.Queues.Admin;
using Broker.Server.Routing;

namespace Broker.Server.Admin.Tracing;

/// <summary>What a matching record says about itself. It keeps none of the record's bytes.</summary>
/// <param name="DeliverAt">The end of the delay that its headers set, in Unix milliseconds.</param>
internal sealed record FoundRecord(TraceSource Source, TracedRecord Record, long DeliverAt)
{
    /// <summary>The state of a dead letter that is an ordinary message in its new queue.</summary>
    public const string Routed = "routed";

    public const int MaxTextLength = 256;

    /// <summary>A dead letter without the original's content, which a redrive skips.</summary>
    public bool IsOmitted { get; private init; }

    /// <summary>The state that a transient queue's owner has reported; null for a record of a topic.</summary>
    public JobDetail? Job { get; init; }

    /// <summary>The queue of a delayed exchange stores a message's properties only in its envelope.</summary>
    public static List<KeyValuePair<string, byte[]?>> HeadersOfDelayed(IncomingRecord record)
    {
        List<KeyValuePair<string, byte[]?>> headers = RedriveBatch.HeadersOf(record);
        BasicMessage message = BasicRecord.Read(record, queue: "");
        BasicProperties properties = BasicProperties.Parse(message.Properties) with { Expiration = null };
        return [.. headers, .. BasicRecord.Write(message, properties).Headers!];
    }

    /// <param name="isDelayed">It is in the queue of a delayed exchange.</param>
    public static FoundRecord Of(TraceSource source, IncomingRecord record, bool isDelayed) =>
        new(source, Describe(source.Name, record, isDelayed), JobBrowser.DueOf(record, isDelayed))
        {
            IsOmitted = RedriveBatch.HeadersOf(record).Exists(each => each.Key == QueueHeaders.DeadLetterOmitted),
        };

    public static TracedRecord Describe(string topic, IncomingRecord record, bool isDelayed)
    {
        var headers = isDelayed ? HeadersOfDelayed(record) : RedriveBatch.HeadersOf(record);
        return new(topic, record.Partition, record.Offset, record.Timestamp)
        {
            Key = record.Key is { } key ? TextOf(key.Span) : null,
            MessageId = Header(QueueHeaders.MessageId),
            CorrelationId = Header(QueueHeaders.CorrelationId),
            Exchange = Header("amqp.exchange"),
            RoutingKey = Header("amqp.routing-key"),
            DeadLetter = DeadLetterOrigin.From(headers) is { } origin ? LetterOf(origin)
                : Header("x-last-death-queue") is { } queue ? new(queue, Header("x-last-death-reason") ?? "", Routed)
                : null,
        };

        string? Header(string name) =>
            headers.FindLast(each => each.Key == name).Value is { } value ? TextOf(value) : null;
    }

    private static TracedLetter LetterOf(DeadLetterOrigin origin) =>
        new(Cut(origin.Group), Cut(origin.Reason), RecordFates.Unknown)
        {
            Topic = Cut(origin.Partition.Topic),
            Partition = origin.Partition.Partition,
            Offset = origin.Offset.Value,
            DeliveryCount = origin.DeliveryCount,
            Error = origin.Error is { } error ? Cut(error) : null,
        };

    private static string TextOf(ReadOnlySpan<byte> bytes)
    {
        ReadOnlySpan<byte> start = bytes[..Math.Min(bytes.Length, 4 * MaxTextLength)];
        return Cut(Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(start) : Convert.ToBase64String(start));
    }

    private static string Cut(string text) => text.Length <= MaxTextLength
        ? text
        : text[..(char.IsHighSurrogate(text[MaxTextLength - 1]) ? MaxTextLength - 1 : MaxTextLength)];
}
