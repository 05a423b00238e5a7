using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Storage;

/// <summary>Log messages of partition logs.</summary>
internal static partial class LogMessages
{
    [LoggerMessage(1001, LogLevel.Information,
        "{Partition}: loaded entries {First} to {Last} in {Segments} segments; scanned {Scanned} in {Elapsed}")]
    public static partial void Recovered(
        this ILogger logger, PartitionId partition, LogIndex first, LogIndex last, int segments, long scanned,
        TimeSpan elapsed);

    [LoggerMessage(1002, LogLevel.Warning,
        "{Partition}: truncated a torn tail of {Bytes} incomplete or corrupt bytes after entry {Last}")]
    public static partial void CutTornTail(this ILogger logger, PartitionId partition, long bytes, LogIndex last);

    [LoggerMessage(1003, LogLevel.Error,
        "{Partition}: the log is corrupt and quarantined: {Damage}. The replica cannot vote, lead or join the ISR "
        + "until it is re-replicated. Files kept: {SetAside}")]
    public static partial void Quarantined(
        this ILogger logger, PartitionId partition, LogDamage damage, string setAside);

    [LoggerMessage(1008, LogLevel.Information,
        "{Partition}: reassigned back to this broker with an empty log; abstaining until it has caught up")]
    public static partial void ComesBack(this ILogger logger, PartitionId partition);

    [LoggerMessage(1009, LogLevel.Information, "{Partition}: abstaining until it has caught up from the snapshot")]
    public static partial void StillAbstains(this ILogger logger, PartitionId partition);

    [LoggerMessage(1004, LogLevel.Information, "{Partition}: re-replicated and out of quarantine")]
    public static partial void Healed(this ILogger logger, PartitionId partition);

    [LoggerMessage(1005, LogLevel.Warning, "{Partition}: the checkpoint is corrupt; replaying the log instead")]
    public static partial void CheckpointDamaged(this ILogger logger, PartitionId partition);

    [LoggerMessage(1006, LogLevel.Information,
        "{Partition}: deleted {Segments} segments; the log now starts at entry {First}")]
    public static partial void DeletedSegments(
        this ILogger logger, PartitionId partition, int segments, LogIndex first);

    [LoggerMessage(1007, LogLevel.Information,
        "{Partition}: installed a snapshot; the log starts after entry {Index}, at offset {LogStart}")]
    public static partial void Rebased(this ILogger logger, PartitionId partition, LogIndex index, Offset logStart);
}
