using System.Globalization;
using System.Text;
using Broker.Model;
using Broker.Protocol.Records;

namespace Broker.Client.Queues;

/// <summary>The origin of a record in a share group's dead-letter topic.</summary>
/// <param name="Reason"><c>rejected</c>, <c>delivery-limit</c> or <c>expired</c>.</param>
/// <param name="Timestamp">That of the original record, if it had one.</param>
public sealed record DeadLetter(
    string Group, TopicPartition Partition, Offset Offset, int DeliveryCount, string Reason, DateTimeOffset? Timestamp)
{
    /// <summary>Null if the broker's dead-letter headers are missing or malformed.</summary>
    public static DeadLetter? From(IReadOnlyList<KeyValuePair<string, byte[]?>> headers)
    {
        if (Text(QueueHeaders.DeadLetterGroup) is not { } group
            || Text(QueueHeaders.DeadLetterTopic) is not { } topic
            || Text(QueueHeaders.DeadLetterReason) is not { } reason
            || Number(QueueHeaders.DeadLetterPartition, int.MaxValue) is not { } partition
            || Number(QueueHeaders.DeadLetterOffset, long.MaxValue) is not { } offset
            || Number(QueueHeaders.DeadLetterDeliveryCount, int.MaxValue) is not { } count)
        {
            return null;
        }

        long? time = Number(QueueHeaders.DeadLetterTimestamp, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds());
        DateTimeOffset? timestamp = time is null ? null : DateTimeOffset.FromUnixTimeMilliseconds(time.Value);
        return new(group, new(topic, (int)partition), new(offset), (int)count, reason, timestamp);

        string? Text(string name) =>
            headers.LastOrDefault(each => each.Key == name).Value is { } value ? Encoding.UTF8.GetString(value) : null;

        long? Number(string name, long max) =>
            long.TryParse(Text(name), NumberStyles.None, CultureInfo.InvariantCulture, out long number) && number <= max
                ? number
                : null;
    }
}
