using Broker.Model;
using Broker.Server.Monitoring;

namespace Broker.Server.Queues.Services;

/// <summary>A share group's unfinished records in one partition. Unknown values are null.</summary>
internal sealed record PartitionBacklog(
    TopicPartition Partition, long? StartOffset, long? Backlog, long? InFlight, long? Delayed, long? OldestAgeMs)
{
    public string? Error { get; init; }

    public long PendingDeadLetters { get; init; }

    public string? DeadLetterError { get; init; }

    /// <summary>Null if a partition is unavailable.</summary>
    public static QueueDepth? Sum(PartitionBacklog[] partitions) => partitions.Any(each => each.Error is not null)
        ? null
        : QueueDepth.Sum(partitions.Select(each => QueueDepth.Of(
            each.Backlog ?? 0, each.InFlight ?? 0, each.Delayed ?? 0, each.PendingDeadLetters, each.OldestAgeMs)));
}
