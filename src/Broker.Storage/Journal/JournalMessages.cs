using Microsoft.Extensions.Logging;

namespace Broker.Storage;

/// <summary>Log messages of the shared journal.</summary>
internal static partial class JournalMessages
{
    [LoggerMessage(1020, LogLevel.Information,
        "Replayed {Bytes} bytes of {Partitions} partitions from the shared journal")]
    public static partial void JournalReplayed(this ILogger logger, long bytes, int partitions);

    [LoggerMessage(1021, LogLevel.Error,
        "The shared journal is corrupt: {Problems}. Recent records may be missing on this broker, so its replicas "
        + "abstain until they have caught up. Check the disk. Files kept: {Kept}")]
    public static partial void JournalCorrupt(this ILogger logger, string problems, string kept);

    [LoggerMessage(1022, LogLevel.Warning,
        "Cannot create the shared journal: {Reason}. Each partition is flushed separately until a retry succeeds")]
    public static partial void JournalUnavailable(this ILogger logger, string reason);
}
