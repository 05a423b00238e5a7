using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

internal static partial class NodeLog
{
    [LoggerMessage(2300, LogLevel.Information, "Broker {Broker} is starting version {Version}.")]
    public static partial void Starting(ILogger logger, BrokerId broker, string version);

    [LoggerMessage(2301, LogLevel.Information, "Broker {Broker} is joining the metadata quorum.")]
    public static partial void JoiningMetadata(ILogger logger, BrokerId broker);

    [LoggerMessage(2302, LogLevel.Information, "Broker {Broker} joined cluster {Cluster}.")]
    public static partial void Joined(ILogger logger, BrokerId broker, ClusterId cluster);

    [LoggerMessage(2303, LogLevel.Information, "Waiting for a metadata leader: {Cause}.")]
    public static partial void WaitsForMetadataLeader(ILogger logger, string cause);

    [LoggerMessage(2304, LogLevel.Information, "Broker {Broker} is ready with {Partitions} replicas.")]
    public static partial void Ready(ILogger logger, BrokerId broker, int partitions);

    [LoggerMessage(2305, LogLevel.Information, "Broker {Broker} is starting a controlled shutdown.")]
    public static partial void Stopping(ILogger logger, BrokerId broker);

    [LoggerMessage(2306, LogLevel.Warning, "Timed out transferring the metadata leadership.")]
    public static partial void NotResigned(ILogger logger);

    [LoggerMessage(2307, LogLevel.Information, "Broker {Broker} has stopped.")]
    public static partial void Stopped(ILogger logger, BrokerId broker);

    [LoggerMessage(2308, LogLevel.Information, "No other metadata voter is up; skipping the leadership transfer.")]
    public static partial void LeftAlone(ILogger logger);

    [LoggerMessage(2309, LogLevel.Error,
        "Lost the vote journal: {Reason}. Continuing as incarnation {Incarnation}; replicas abstain until they have "
        + "caught up. Files kept: {Kept}")]
    public static partial void VotesLost(ILogger logger, string reason, Incarnation incarnation, string kept);

    [LoggerMessage(2320, LogLevel.Critical, "Broker {Broker} is stopping after a fatal error.")]
    public static partial void Fatal(ILogger logger, BrokerId broker, Exception failure);

    [LoggerMessage(2321, LogLevel.Error,
        "{Partition}: quarantined after an internal error; its files are kept. "
        + "See `broker runbook replica_failed`")]
    public static partial void ReplicaFailed(ILogger logger, PartitionId partition, Exception failure);
}
