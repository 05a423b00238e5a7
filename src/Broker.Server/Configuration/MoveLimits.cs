using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>The limits on copying data from this broker to new and lagging replicas.</summary>
public sealed record MoveLimits
{
    /// <summary>The maximum number of led partitions that copy to new replicas at a time.</summary>
    public required int ConcurrentPartitions { get; init; }

    /// <summary>The total rate of disk reads for replicas that lag far behind.</summary>
    public required long CatchUpBytesPerSecond { get; init; }

    /// <summary>Whether the operator has set that rate.</summary>
    internal bool IsCatchUpRateSet { get; init; }

    /// <summary>Whether the rate of writes is added to it; null for <c>auto</c>.</summary>
    internal bool? CatchUpAddsWrites { get; init; }

    internal bool IsCatchUpLimitHard(ClusterImage image) =>
        !(CatchUpAddsWrites ?? (image.AdaptsCatchUp && !IsCatchUpRateSet));
}
