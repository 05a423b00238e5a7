using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.Uploads;

internal static partial class UploadLog
{
    [LoggerMessage(4500, LogLevel.Warning, "{Partition}: {Work} failed and will be retried. {Reason}")]
    public static partial void Failed(
        ILogger logger, Exception? unexpected, PartitionId partition, string work, string reason);

    [LoggerMessage(LogLevel.Warning, "Deleting the objects of deleted topics failed and will be retried. {Reason}")]
    public static partial void TopicCleanupFailed(ILogger logger, string reason);

    [LoggerMessage(4501, LogLevel.Information, "{Partition}: uploads to remote storage begin at offset {Start}.")]
    public static partial void Began(ILogger logger, PartitionId partition, Offset start);

    [LoggerMessage(LogLevel.Information,
        "{Partition}: tiered storage is off. The log starts at offset {Start}, and its objects will be deleted.")]
    public static partial void Retired(ILogger logger, PartitionId partition, Offset start);

    [LoggerMessage(LogLevel.Warning,
        "{Partition}: the remote manifest was lost, and has been rebuilt from {Count} objects in the bucket.")]
    public static partial void Rebuilt(ILogger logger, PartitionId partition, int count);

    [LoggerMessage(4502, LogLevel.Error, "{Partition}: keeping segments that may be the only copy: {Cause}.")]
    public static partial void EvictionBlocked(ILogger logger, PartitionId partition, string cause);

    [LoggerMessage(4503, LogLevel.Warning,
        "{Partition}: offsets {First} to {Last} were missing from remote storage, and have been uploaded again.")]
    public static partial void Reuploaded(ILogger logger, PartitionId partition, Offset first, Offset last);

    [LoggerMessage(LogLevel.Error, "{Partition}: the missing object {Key} could not be rebuilt. {Reason}")]
    public static partial void RepairFailed(ILogger logger, PartitionId partition, string key, string reason);

    [LoggerMessage(LogLevel.Warning,
        "Remote storage has a topic that a restore or recovery has forgotten. Its objects are kept, since they may be "
        + "the only copy. To free the space, delete the prefix {Prefix} and then {Marker}, which holds its name.")]
    public static partial void TopicForgotten(ILogger logger, string prefix, string marker);

    [LoggerMessage(LogLevel.Error,
        "{Partition}: offsets {From} up to {Start} are neither on this disk nor reachable in the bucket, so the log "
        + "now starts at {Start}. Objects below that offset are kept.")]
    public static partial void RecordsMissing(ILogger logger, PartitionId partition, Offset from, Offset start);

    [LoggerMessage(LogLevel.Warning, "{Partition}: the restore accepts data loss. {Reason}")]
    public static partial void LossAccepted(ILogger logger, PartitionId partition, string reason);
}
