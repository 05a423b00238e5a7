using System.Globalization;
using System.Text;

namespace Broker.Protocol.Records;

/// <summary>
/// The record headers that share groups obey or write. Text is UTF-8, and numbers are non-negative ASCII decimals of at
/// most 18 digits. Consumer groups ignore these headers.
/// </summary>
internal static class QueueHeaders
{
    /// <summary>The earliest delivery time, in Unix milliseconds.</summary>
    public const string DeliverAt = "broker-deliver-at";

    /// <summary>The earliest delivery time, in milliseconds after the record's timestamp.</summary>
    public const string Delay = "broker-delay-ms";

    /// <summary>The time from which the record is no longer delivered, in Unix milliseconds.</summary>
    public const string ExpiresAt = "broker-expires-at";

    /// <summary>The expiry time, in milliseconds after the record's timestamp.</summary>
    public const string TimeToLive = "broker-ttl-ms";

    /// <summary>With <c>share.ordering=group</c>, a partition's records with one id are delivered in order.</summary>
    public const string GroupId = "broker-group-id";

    /// <summary>From 0 to 9, and 4 by default. With <c>share.priority.enable</c>, higher ones go first.</summary>
    public const string Priority = "broker-priority";

    /// <summary>The value of <c>JMSCorrelationID</c> in selectors. Queues index it.</summary>
    public const string CorrelationId = "amqp.correlation-id";

    /// <summary>With <c>share.deduplication.window.ms</c>, a record that repeats this id is dropped.</summary>
    public const string MessageId = "amqp.message-id";

    /// <summary>The address to which a request's reply is sent.</summary>
    public const string ReplyTo = "amqp.reply-to";

    /// <summary>How long the requester waits for a reply, in milliseconds after the request's timestamp.</summary>
    public const string ReplyTimeout = "broker-reply-timeout-ms";

    /// <summary>In a reply: why the request's handler has failed.</summary>
    public const string ReplyError = "broker-reply-error";

    /// <summary>Deduplication does not drop a record that has it. A redrive and a migration add it.</summary>
    public const string Redriven = "broker-redriven";

    /// <summary>The prefix of every header that the broker adds to a dead letter.</summary>
    public const string DeadLetterPrefix = "broker-dlq-";

    /// <summary>The topic of the original record.</summary>
    public const string DeadLetterTopic = DeadLetterPrefix + "topic";

    /// <summary>The partition of the original record.</summary>
    public const string DeadLetterPartition = DeadLetterPrefix + "partition";

    /// <summary>The offset of the original record.</summary>
    public const string DeadLetterOffset = DeadLetterPrefix + "offset";

    /// <summary>The timestamp of the original record, or -1 if it had none.</summary>
    public const string DeadLetterTimestamp = DeadLetterPrefix + "timestamp";

    /// <summary>The share group that gave up on the record.</summary>
    public const string DeadLetterGroup = DeadLetterPrefix + "group";

    /// <summary>How many times the record was delivered.</summary>
    public const string DeadLetterDeliveryCount = DeadLetterPrefix + "delivery-count";

    /// <summary>One of <c>rejected</c>, <c>delivery-limit</c>, <c>expired</c> and <c>overflow</c>.</summary>
    public const string DeadLetterReason = DeadLetterPrefix + "reason";

    /// <summary>The first 512 bytes of the error that the worker gave for the last delivery, if any.</summary>
    public const string DeadLetterError = DeadLetterPrefix + "error";

    /// <summary>How many times the record has been dead-lettered, starting at 1.</summary>
    public const string DeadLetterHops = DeadLetterPrefix + "hops";

    /// <summary>
    /// Present if the dead letter lacks the original key, value and headers. The value is the cause: <c>disabled</c>,
    /// <c>compacted</c>, <c>unreadable</c>, or <c>too-large</c> from brokers before 1.2.0.
    /// </summary>
    public const string DeadLetterOmitted = DeadLetterPrefix + "omitted";

    /// <summary>Put before the names of a dead letter's delay and expiry headers, which disables them.</summary>
    public const string DeadLetterOriginalPrefix = DeadLetterPrefix + "original-";

    /// <summary>Whether the header delays a record or makes it expire.</summary>
    public static bool IsSchedule(string name) => name is DeliverAt or Delay or ExpiresAt or TimeToLive;

    public static KeyValuePair<string, byte[]?> Number(string name, long value) =>
        new(name, Encoding.ASCII.GetBytes(value.ToString(CultureInfo.InvariantCulture)));
}
