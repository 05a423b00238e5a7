using Broker.Model;
using Broker.Protocol.Records;

namespace Broker.Client.Queues;

/// <summary>The origin of a record in the dead-letter topic of a share group or a hosted topic handler.</summary>
/// <param name="Reason">
/// <c>rejected</c>, <c>delivery-limit</c>, <c>expired</c>, <c>overflow</c> or <c>handler-failed</c>.
/// </param>
/// <param name="Timestamp">The original record's timestamp, if it had one.</param>
public sealed record DeadLetter(
    string Group, TopicPartition Partition, Offset Offset, int DeliveryCount, string Reason, DateTimeOffset? Timestamp)
{
    /// <summary>The worker's reason, such as the type and message of a handler's exception; or null.</summary>
    public string? Error { get; init; }

    /// <summary>Parses a record's dead-letter headers. Returns null if they are missing or malformed.</summary>
    public static DeadLetter? From(IReadOnlyList<KeyValuePair<string, byte[]?>> headers) =>
        DeadLetterOrigin.From(headers) is var (group, partition, offset, count, reason, time) and { Error: var error }
            ? new(group, partition, offset, count, reason, time) { Error = error }
            : null;
}
