namespace Broker.Server.Configuration;

/// <summary>How the metadata leader rebuilds the replicas of lost brokers on other brokers.</summary>
public sealed record RebuildOptions
{
    public required bool IsOn { get; init; }

    /// <summary>How long a broker must be down before its replicas are rebuilt.</summary>
    public required TimeSpan Delay { get; init; }

    /// <summary>The maximum number of partitions that are rebuilt at a time.</summary>
    internal int ConcurrentPartitions { get; init; } = 16;
}
