using System.Globalization;
using System.Text;
using Broker.Protocol.Records;

namespace Broker.Client;

/// <summary>
/// Returns copies of records with the headers that delay, expire, order or select them in share groups. Consumer groups
/// ignore those. Durations count from the record's timestamp, and must not be negative.
/// </summary>
public static class DeliverySchedule
{
    /// <summary>Delays the record's delivery by a duration.</summary>
    public static ProducerRecord WithDelay(this ProducerRecord record, TimeSpan delay) =>
        record with { Headers = Set(record.Headers, QueueHeaders.Delay, delay) };

    /// <summary>Delays the record's delivery until a time.</summary>
    public static ProducerRecord WithDeliveryTime(this ProducerRecord record, DateTimeOffset time) =>
        record with { Headers = Set(record.Headers, QueueHeaders.DeliverAt, SinceEpoch(time)) };

    /// <summary>Makes the record expire after a duration.</summary>
    public static ProducerRecord WithTimeToLive(this ProducerRecord record, TimeSpan timeToLive) =>
        record with { Headers = Set(record.Headers, QueueHeaders.TimeToLive, timeToLive) };

    /// <summary>Makes the record expire at a time.</summary>
    public static ProducerRecord WithExpiryTime(this ProducerRecord record, DateTimeOffset time) =>
        record with { Headers = Set(record.Headers, QueueHeaders.ExpiresAt, SinceEpoch(time)) };

    /// <summary>Delays the record's delivery by a duration.</summary>
    public static ProducerRecord<TKey, TValue> WithDelay<TKey, TValue>(
        this ProducerRecord<TKey, TValue> record, TimeSpan delay) =>
        record with { Headers = Set(record.Headers, QueueHeaders.Delay, delay) };

    /// <summary>Delays the record's delivery until a time.</summary>
    public static ProducerRecord<TKey, TValue> WithDeliveryTime<TKey, TValue>(
        this ProducerRecord<TKey, TValue> record, DateTimeOffset time) =>
        record with { Headers = Set(record.Headers, QueueHeaders.DeliverAt, SinceEpoch(time)) };

    /// <summary>Makes the record expire after a duration.</summary>
    public static ProducerRecord<TKey, TValue> WithTimeToLive<TKey, TValue>(
        this ProducerRecord<TKey, TValue> record, TimeSpan timeToLive) =>
        record with { Headers = Set(record.Headers, QueueHeaders.TimeToLive, timeToLive) };

    /// <summary>Makes the record expire at a time.</summary>
    public static ProducerRecord<TKey, TValue> WithExpiryTime<TKey, TValue>(
        this ProducerRecord<TKey, TValue> record, DateTimeOffset time) =>
        record with { Headers = Set(record.Headers, QueueHeaders.ExpiresAt, SinceEpoch(time)) };

    /// <summary>Puts the record into an ordered group. The id selects the partition, instead of the key.</summary>
    public static ProducerRecord WithGroupId(this ProducerRecord record, string id) =>
        record with { Headers = Set(record.Headers, QueueHeaders.GroupId, id), PartitionsByGroup = true };

    /// <summary>Puts the record into an ordered group. The id selects the partition, instead of the key.</summary>
    public static ProducerRecord<TKey, TValue> WithGroupId<TKey, TValue>(
        this ProducerRecord<TKey, TValue> record, string id) =>
        record with { Headers = Set(record.Headers, QueueHeaders.GroupId, id), PartitionsByGroup = true };

    /// <summary>Sets the priority, from 0 to 9. Higher ones are delivered first, and the default is 4.</summary>
    public static ProducerRecord WithPriority(this ProducerRecord record, int priority) =>
        record with { Headers = Set(record.Headers, QueueHeaders.Priority, TextOf(priority)) };

    /// <summary>Sets the priority, from 0 to 9. Higher ones are delivered first, and the default is 4.</summary>
    public static ProducerRecord<TKey, TValue> WithPriority<TKey, TValue>(
        this ProducerRecord<TKey, TValue> record, int priority) =>
        record with { Headers = Set(record.Headers, QueueHeaders.Priority, TextOf(priority)) };

    /// <summary>Sets the value that selectors see as <c>JMSCorrelationID</c>.</summary>
    public static ProducerRecord WithCorrelationId(this ProducerRecord record, string id) =>
        record with { Headers = Set(record.Headers, QueueHeaders.CorrelationId, id) };

    /// <summary>Sets the value that selectors see as <c>JMSCorrelationID</c>.</summary>
    public static ProducerRecord<TKey, TValue> WithCorrelationId<TKey, TValue>(
        this ProducerRecord<TKey, TValue> record, string id) =>
        record with { Headers = Set(record.Headers, QueueHeaders.CorrelationId, id) };

    /// <summary>Sets the id by which a queue deduplicates. With several partitions, also use it as the key.</summary>
    public static ProducerRecord WithMessageId(this ProducerRecord record, string id) =>
        record with { Headers = Set(record.Headers, QueueHeaders.MessageId, id) };

    /// <summary>Sets the id by which a queue deduplicates. With several partitions, also use it as the key.</summary>
    public static ProducerRecord<TKey, TValue> WithMessageId<TKey, TValue>(
        this ProducerRecord<TKey, TValue> record, string id) =>
        record with { Headers = Set(record.Headers, QueueHeaders.MessageId, id) };

    private static string TextOf(int priority) => priority is >= 0 and <= 9
        ? priority.ToString(CultureInfo.InvariantCulture)
        : throw new ArgumentOutOfRangeException(nameof(priority), priority, "A priority is from 0 to 9.");

    private static TimeSpan SinceEpoch(DateTimeOffset time) =>
        time < DateTimeOffset.UnixEpoch ? TimeSpan.Zero : time - DateTimeOffset.UnixEpoch;

    private static KeyValuePair<string, byte[]?>[] Set(
        IReadOnlyList<KeyValuePair<string, byte[]?>>? headers, string name, TimeSpan duration)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        (long milliseconds, long rest) = Math.DivRem(duration.Ticks, TimeSpan.TicksPerMillisecond);
        return Set(headers, name, (milliseconds + Math.Sign(rest)).ToString(CultureInfo.InvariantCulture));
    }

    private static KeyValuePair<string, byte[]?>[] Set(
        IReadOnlyList<KeyValuePair<string, byte[]?>>? headers, string name, string value)
    {
        ArgumentException.ThrowIfNullOrEmpty(value, name);
        return [.. (headers ?? []).Where(header => header.Key != name), new(name, Encoding.UTF8.GetBytes(value))];
    }
}
