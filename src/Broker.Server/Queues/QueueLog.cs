using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Queues;

internal static partial class QueueLog
{
    [LoggerMessage(LogLevel.Warning,
        "{Partition}: {Count} record(s) were deleted before share group {Group} finished them. "
        + "Raise the topic's retention or add consumers.")]
    public static partial void RecordsRemoved(ILogger logger, PartitionId partition, long count, string group);

    [LoggerMessage(LogLevel.Warning, "{Partition}: cleaning up share group records failed and will be retried.")]
    public static partial void CleanupFailed(ILogger logger, Exception error, PartitionId partition);

    [LoggerMessage(LogLevel.Warning, "{Partition}: copying dead letters of group {Group} failed and will be retried.")]
    public static partial void DeadLettersFailed(ILogger logger, Exception error, PartitionId partition, string group);

    [LoggerMessage(LogLevel.Warning,
        "{Partition}: dead letters of share group {Group} stay pending and hold back retention. {Reason}")]
    public static partial void DeadLettersPending(ILogger logger, PartitionId partition, string group, string reason);

    [LoggerMessage(LogLevel.Warning,
        "{Partition}: share group {Group} did not dead-letter {Count} records again, because they are in a loop. "
        + "They remain in this topic.")]
    public static partial void DeadLetterLoop(ILogger logger, PartitionId partition, string group, long count);

    [LoggerMessage(LogLevel.Warning,
        "{Partition}: jobs that keep returning as dead letters go to {Topic}. To retry them, run `{Command}`.")]
    public static partial void DeadLettersDiverted(ILogger logger, PartitionId partition, string topic, string command);

    [LoggerMessage(LogLevel.Warning,
        "{Partition}: the share state budget of the partition or broker is full. New records of group {Group} wait "
        + "until delayed or retrying ones finish. Add memory or partitions, or delete unused share groups.")]
    public static partial void Saturated(ILogger logger, PartitionId partition, string group);
}
