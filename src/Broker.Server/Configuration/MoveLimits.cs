namespace Broker.Server.Configuration;

/// <summary>The limits on copying data from this broker to new and lagging replicas.</summary>
public sealed record MoveLimits
{
    /// <summary>The maximum number of led partitions that copy to new replicas at a time.</summary>
    internal int ConcurrentPartitions { get; init; } = 8;

    /// <summary>The total rate of disk reads for replicas that lag far behind.</summary>
    public required long CatchUpBytesPerSecond { get; init; }

    /// <summary>True if the operator has set that rate. Otherwise the rate of writes is added to it.</summary>
    internal bool IsCatchUpLimitHard { get; init; }
}
