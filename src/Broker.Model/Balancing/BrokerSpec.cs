namespace Broker.Model.Balancing;

/// <summary>A broker as the planner's input.</summary>
internal sealed record BrokerSpec(BrokerId Id, string? Rack, BrokerUse Use)
{
    /// <summary>The disk space that records may still use; negative if unknown.</summary>
    public long FreeBytes { get; init; } = -1;

    /// <summary>The size of the disk; not positive if unknown.</summary>
    public long TotalBytes { get; init; } = -1;
}
