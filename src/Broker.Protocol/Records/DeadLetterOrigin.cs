using System.Globalization;
using System.Text;
using Broker.Model;

namespace Broker.Protocol.Records;

/// <summary>The content of a dead letter's headers, as the broker and the SDK read them.</summary>
/// <param name="Reason">
/// <c>rejected</c>, <c>delivery-limit</c>, <c>expired</c>, <c>overflow</c> or <c>handler-failed</c>.
/// </param>
/// <param name="Timestamp">The original record's timestamp, if it had one.</param>
internal sealed record DeadLetterOrigin(
    string Group, TopicPartition Partition, Offset Offset, int DeliveryCount, string Reason, DateTimeOffset? Timestamp)
{
    public const string HandlerPrefix = "dead-letter.";
    public const string HandlerReason = "handler-failed";

    /// <summary>The worker's reason, such as the type and message of a handler's exception; or null.</summary>
    public string? Error { get; init; }

    /// <summary>Whether dead-lettering added this header, so that a redrive removes it.</summary>
    public static bool IsAddedHeader(string name) => name.StartsWith(HandlerPrefix, StringComparison.Ordinal)
        || name.StartsWith(QueueHeaders.DeadLetterPrefix, StringComparison.Ordinal);

    /// <summary>Parses a record's dead-letter headers. Returns null if they are missing or malformed.</summary>
    public static DeadLetterOrigin? From(IReadOnlyList<KeyValuePair<string, byte[]?>> headers)
    {
        // A record that has failed in both ways has both sets, and the newer one comes last.
        const string HandlerGroup = HandlerPrefix + "group";
        bool ofHandler =
            headers.LastOrDefault(each => each.Key is HandlerGroup or QueueHeaders.DeadLetterGroup).Key == HandlerGroup;
        string prefix = ofHandler ? HandlerPrefix : QueueHeaders.DeadLetterPrefix;
        if (Text(prefix + "group") is not { } group
            || Text(prefix + "topic") is not { } topic
            || (ofHandler ? HandlerReason : Text(QueueHeaders.DeadLetterReason)) is not { } reason
            || Number(prefix + "partition", int.MaxValue) is not { } partition
            || Number(prefix + "offset", long.MaxValue) is not { } offset
            || Number(prefix + (ofHandler ? "attempts" : "delivery-count"), int.MaxValue) is not { } count)
        {
            return null;
        }

        return new(group, new(topic, (int)partition), new(offset), (int)count, reason, Time(prefix + "timestamp"))
        {
            Error = Text(prefix + "error"),
        };

        DateTimeOffset? Time(string name) => Number(name, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()) is { } ms
            ? DateTimeOffset.FromUnixTimeMilliseconds(ms)
            : DateTimeOffset.TryParseExact(
                Text(name), "O", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time
            : null;

        string? Text(string name) =>
            headers.LastOrDefault(each => each.Key == name).Value is { } value ? Encoding.UTF8.GetString(value) : null;

        long? Number(string name, long max) =>
            long.TryParse(Text(name), NumberStyles.None, CultureInfo.InvariantCulture, out long number) && number <= max
                ? number
                : null;
    }
}
