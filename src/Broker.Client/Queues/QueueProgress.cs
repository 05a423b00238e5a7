using Broker.Model;

namespace Broker.Client.Queues;

/// <summary>A share group's progress in one partition. A value is null if the broker did not report it.</summary>
/// <param name="StartOffset">All earlier records are finished. Null until the first fetch or reset.</param>
/// <param name="Backlog">Unfinished records, including those in flight and delayed.</param>
/// <param name="InFlight">Records that are locked by consumers.</param>
/// <param name="Delayed">Records that wait for their delivery time or a retry backoff.</param>
/// <param name="OldestAge">The age of the oldest unfinished record.</param>
/// <param name="Error">A problem with the partition, such as a missing leader.</param>
public sealed record QueueProgress(
    TopicPartition Partition,
    Offset? StartOffset,
    long? Backlog,
    long? InFlight,
    long? Delayed,
    TimeSpan? OldestAge,
    string? Error)
{
    /// <summary>Failed records that are not yet in the dead-letter topic.</summary>
    public long PendingDeadLetters { get; init; }

    /// <summary>Why they could not be written.</summary>
    public string? DeadLetterError { get; init; }

    /// <summary>The finished offsets after the start offset. Null from Apache Kafka.</summary>
    internal long? Finished { get; init; }

    /// <summary>Null if no partition reports the count, or if an unavailable one does not.</summary>
    internal static long? Sum(IReadOnlyList<QueueProgress> all, Func<QueueProgress, long?> count) =>
        all.All(each => count(each) is null) || all.Any(each => count(each) is null && each.Error is not null)
            ? null
            : all.Sum(count);
}
