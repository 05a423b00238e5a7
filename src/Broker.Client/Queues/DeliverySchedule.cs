using System.Globalization;
using System.Text;
using Broker.Protocol.Records;

namespace Broker.Client;

/// <summary>
/// Returns copies of records with the headers that delay or expire them in share groups. Consumer groups ignore those.
/// Durations count from the record's timestamp, and must not be negative.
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

    private static TimeSpan SinceEpoch(DateTimeOffset time) =>
        time < DateTimeOffset.UnixEpoch ? TimeSpan.Zero : time - DateTimeOffset.UnixEpoch;

    private static KeyValuePair<string, byte[]?>[] Set(
        IReadOnlyList<KeyValuePair<string, byte[]?>>? headers, string name, TimeSpan duration)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        (long milliseconds, long rest) = Math.DivRem(duration.Ticks, TimeSpan.TicksPerMillisecond);
        string roundedUp = (milliseconds + Math.Sign(rest)).ToString(CultureInfo.InvariantCulture);
        return [.. (headers ?? []).Where(header => header.Key != name), new(name, Encoding.ASCII.GetBytes(roundedUp))];
    }
}
