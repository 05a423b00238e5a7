using Broker.Model;

namespace Broker.Client.Moving;

/// <summary>A broker's load, as the balancer last measured it.</summary>
internal sealed record BalancerBroker
{
    public required BrokerId Id { get; init; }

    public string? Rack { get; init; }

    public bool IsAlive { get; init; }

    public bool IsDraining { get; init; }

    public bool IsInMaintenance { get; init; }

    /// <summary>The number of replicas that it hosts.</summary>
    public int Replicas { get; init; }

    /// <summary>The number of partitions that it leads.</summary>
    public int Leaders { get; init; }

    /// <summary>The total size of its replicas, in bytes.</summary>
    public long Bytes { get; init; }

    /// <summary>The client traffic of the partitions that it leads.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary>The fraction of its disk that is not available to records; 0 if unknown.</summary>
    public double DiskUsed { get; init; }
}
