using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Protocol.Records;
using Broker.Server.Queues.State;
using Broker.Server.Routing;

namespace Broker.Server.Exchanges.Messaging.Messages;

/// <summary>
/// A message in the queue of a delayed exchange, where it expires when it is due (docs/design/other-protocols.md).
/// </summary>
internal static class DelayedMessage
{
    /// <summary>The milliseconds from the record's timestamp until the message is due.</summary>
    public const string DelayHeader = "amqp.delay-ms";

    /// <summary>Marks a message that waits for a binding if it has no route when it is due.</summary>
    public const string MandatoryHeader = "amqp.mandatory";

    /// <summary>After this time a message is appended again, so that it does not retain the later records.</summary>
    public const long MaxStayMs = 3_600_000;

    /// <summary>Only the envelope is kept, so the message's own expiration starts when it is routed.</summary>
    public static OutgoingRecord Wrap(OutgoingRecord record, long delayMs, bool isMandatory) => record with
    {
        Headers =
        [
            QueueHeaders.Number(DelayHeader, delayMs),
            QueueHeaders.Number(QueueHeaders.TimeToLive, Math.Min(delayMs, MaxStayMs)),
            .. isMandatory ? new[] { QueueHeaders.Number(MandatoryHeader, 1) } : [],
            .. record.Headers!.Take(1).Where(each => each.Key == QueueHeaders.DeadLetterHops),
            record.Headers![^1],
        ],
    };

    /// <summary>For a due message on its way to a deduplicating queue. The envelope must stay last.</summary>
    public static OutgoingRecord Stamp(OutgoingRecord record, DelayStamp stamp) =>
        record with { Headers = [new(DelayStamp.Header, stamp.ToBytes()), .. record.Headers!] };

    /// <summary>The message as it is routed once it has expired. Its delay is what remains, or else negative.</summary>
    /// <param name="remainingMs">Zero if it is due.</param>
    public static (BasicMessage Message, FieldTable Routed) Unwrap(BasicMessage stored, long remainingMs)
    {
        var properties = BasicProperties.Parse(stored.Properties);
        var headers = FieldTable.Of((properties.Headers ?? default).Fields.Where(each => FieldText.IsName(each.Name)
            && !each.Name.StartsWith(QueueHeaders.DeadLetterPrefix, StringComparison.Ordinal)));
        if (remainingMs == 0 && DelayQueues.DelayOf(headers) is { } delay)
        {
            bool isShort = headers[DelayQueues.Header].Kind != FieldKind.I64 && delay <= int.MaxValue;
            headers = headers.With(DelayQueues.Header, isShort ? FieldValue.Of((int)-delay) : FieldValue.Of(-delay));
        }

        return (
            stored with { Properties = (properties with { Headers = headers }).ToBytes() },
            remainingMs == 0 ? headers : headers.With(DelayQueues.Header, FieldValue.Of(remainingMs)));
    }
}
