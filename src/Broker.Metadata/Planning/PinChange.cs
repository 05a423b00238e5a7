namespace Broker.Metadata;

/// <summary>What a reassignment request does to a partition's pin. The numbers are those on the wire.</summary>
internal enum PinChange
{
    /// <summary>A manual placement, which the balancer will not undo.</summary>
    Pin = 0,

    /// <summary>A move that a planner has chosen.</summary>
    Keep = 1,

    /// <summary>Releases the partition to the balancer, and moves nothing.</summary>
    Unpin = 2,
}
