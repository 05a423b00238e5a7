using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Controller;

internal static partial class ControllerLog
{
    [LoggerMessage(2001, LogLevel.Warning, "Fenced broker {Broker}: it is down or missed its heartbeats.")]
    public static partial void Fenced(ILogger logger, BrokerId broker);

    [LoggerMessage(2002, LogLevel.Information, "Registered as broker {Broker} at metadata index {Index}.")]
    public static partial void Registered(ILogger logger, BrokerId broker, long index);

    [LoggerMessage(EventId = 2003, Message = "The cluster rejected this broker's registration: {Message}")]
    public static partial void RegistrationRefused(ILogger logger, LogLevel level, string message);

    [LoggerMessage(2004, LogLevel.Information,
        "No response from the metadata leader (broker {Leader}) to a {Reason} request; retrying.")]
    public static partial void CallFailed(ILogger logger, BrokerId leader, string reason);

    [LoggerMessage(2005, LogLevel.Warning,
        "Broker {Brokers} has been offline for {Delay}; re-replicating {Count} partitions to other brokers, "
        + "starting with {First}.")]
    public static partial void Rebuilds(ILogger logger, string brokers, TimeSpan delay, int count, string first);

    [LoggerMessage(2009, LogLevel.Information,
        "Adding replicas to {Count} partitions that had too few because of a default, starting with {First}.")]
    public static partial void AddsReplicas(ILogger logger, int count, string first);

    [LoggerMessage(2030, LogLevel.Warning,
        "{Partition}: the reassignment no longer waits for offline broker {Brokers}; its target is now {Replicas}.")]
    public static partial void MoveReverted(ILogger logger, string partition, string brokers, string replicas);

    [LoggerMessage(2006, LogLevel.Warning,
        "Cannot re-replicate {Count} partitions (such as {First}) of offline broker {Brokers}: every live broker "
        + "already has a replica. Restart it or add a broker.")]
    public static partial void NoRoomToRebuild(ILogger logger, string brokers, int count, string first);

    [LoggerMessage(2007, LogLevel.Error,
        "Cannot re-replicate {Count} partitions (such as {First}) of offline broker {Brokers}: they have lost their "
        + "quorum. Restart one of their brokers.")]
    public static partial void NoMajorityToRebuild(ILogger logger, string brokers, int count, string first);

    [LoggerMessage(2008, LogLevel.Warning,
        "Cannot re-replicate {Count} partitions (such as {First}) of offline broker {Brokers}: no eligible broker "
        + "has enough disk space. Restart it, free disk space or add a broker.")]
    public static partial void DisksFullToRebuild(ILogger logger, string brokers, int count, string first);
}
