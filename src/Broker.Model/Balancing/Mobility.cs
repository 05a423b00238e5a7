namespace Broker.Model.Balancing;

/// <summary>Why a partition may be moved. Replicas on a leaving broker are replaced in every case.</summary>
internal enum Mobility
{
    Free,

    /// <summary>A replica is lagging, perhaps because its disk is full: moved only to relieve a disk.</summary>
    Degraded,

    /// <summary>Pinned, already moving, or with a replica on a broker that is down.</summary>
    Fixed,
}
