using Broker.Server.Monitoring;

namespace Broker.Server.Queues.Services;

/// <summary>A share group's unfinished records in one partition. Unknown values are null.</summary>
internal sealed record QueuePartition(
    string Topic, int Partition, long? StartOffset, long? Backlog, long? InFlight, long? Delayed, long? OldestAgeMs)
{
    public required long PendingDeadLetters { get; init; }

    /// <summary>Why it is unavailable, or else why its dead letters are pending.</summary>
    public required string? Error { get; init; }

    /// <summary>Not public, so that the HTTP API omits it.</summary>
    internal bool IsUnavailable { get; init; }

    /// <summary>Null if a partition is unavailable.</summary>
    public static QueueDepth? Sum(QueuePartition[] partitions) => partitions.Any(each => each.IsUnavailable)
        ? null
        : QueueDepth.Sum(partitions.Select(each => QueueDepth.Of(
            each.Backlog ?? 0, each.InFlight ?? 0, each.Delayed ?? 0, each.PendingDeadLetters, each.OldestAgeMs)));
}
