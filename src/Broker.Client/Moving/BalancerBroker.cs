using Broker.Model;

namespace Broker.Client.Moving;

/// <summary>A broker's load, as the balancer last measured it.</summary>
public sealed record BalancerBroker
{
    public required BrokerId Id { get; init; }

    public string? Rack { get; init; }

    public bool IsAlive { get; init; }

    public bool IsDraining { get; init; }

    public bool IsInMaintenance { get; init; }

    public int Replicas { get; init; }

    /// <summary>The partitions that it leads now.</summary>
    public int Leaders { get; init; }

    /// <summary>The size of its replicas.</summary>
    public long Bytes { get; init; }

    /// <summary>The client traffic of the partitions that it leads.</summary>
    public long BytesPerSecond { get; init; }

    /// <summary>The fraction of its disk that is not available to records; 0 if unknown.</summary>
    public double DiskUsed { get; init; }
}
