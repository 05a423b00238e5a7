using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Controller.Balancing;

internal static partial class BalancerLog
{
    [LoggerMessage(2050, LogLevel.Information, "{Name}: the balancer moves replicas {From} to {To}. {Explanation}")]
    public static partial void Moving(ILogger logger, TopicPartition name, string from, string to, string explanation);

    [LoggerMessage(2051, LogLevel.Warning, "{Partition}: cancelled a move whose destination ran out of disk space.")]
    public static partial void Cancelled(ILogger logger, PartitionId partition);

    [LoggerMessage(2052, LogLevel.Warning, "The balancer is stuck. {Obstacle}")]
    public static partial void Stuck(ILogger logger, string obstacle);

    [LoggerMessage(2053, LogLevel.Error, "The balancer failed to make a plan.")]
    public static partial void PlanFailed(ILogger logger, Exception failure);

    [LoggerMessage(2054, LogLevel.Information, "Added broker {Broker} as a metadata voter to replace broker {Old}.")]
    public static partial void VoterAdded(ILogger logger, BrokerId broker, BrokerId old);

    [LoggerMessage(2055, LogLevel.Warning, "Removed broker {Broker} from the metadata voters because it {Cause}.")]
    public static partial void VoterRemoved(ILogger logger, BrokerId broker, string cause);

    [LoggerMessage(2056, LogLevel.Information, "Draining broker {Broker}: started {Count} reassignment(s).")]
    public static partial void Draining(ILogger logger, BrokerId broker, int count);

    [LoggerMessage(2057, LogLevel.Information, "Added broker {Broker} as a metadata voter, to have three of them.")]
    public static partial void QuorumGrown(ILogger logger, BrokerId broker);

    [LoggerMessage(2058, LogLevel.Warning, "Broker {Broker} could not be added as a metadata voter: {Cause}.")]
    public static partial void VoterNotAdded(ILogger logger, BrokerId broker, string? cause);
}
