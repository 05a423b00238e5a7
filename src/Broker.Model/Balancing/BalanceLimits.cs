namespace Broker.Model.Balancing;

/// <summary>The thresholds of a plan.</summary>
internal sealed record BalanceLimits
{
    public static readonly BalanceLimits Default = new();

    /// <summary>A disk that is fuller than this fraction is relieved.</summary>
    public double DiskThreshold { get; init; } = 0.8;

    /// <summary>A broker this close to the mean size is balanced, however small the mean is.</summary>
    public long NegligibleBytes { get; init; } = 1 << 20;

    /// <summary>The same for the bytes per second that a broker serves as a leader.</summary>
    public long NegligibleTraffic { get; init; } = 64 << 10;

    /// <summary>A disk that takes replicas from a full one stays below this, so it needs no relief itself.</summary>
    internal double ReliefCeiling => DiskThreshold - 0.05;

    /// <summary>Relief empties a disk to this level, and balancing fills a disk no further.</summary>
    internal double DiskTarget => DiskThreshold - 0.1;
}
