using Broker.Model;

namespace Broker.Server.Queues.Services;

/// <summary>A share group's unfinished records in one partition. Unknown values are null.</summary>
internal sealed record PartitionBacklog(
    TopicPartition Partition, long? StartOffset, long? Backlog, long? InFlight, long? Delayed, long? OldestAgeMs)
{
    public string? Error { get; init; }

    public long PendingDeadLetters { get; init; }

    public string? DeadLetterError { get; init; }
}
