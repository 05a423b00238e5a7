using Broker.Model;

namespace Broker.Server.Partitions;

/// <summary>The partitions of which this broker has a replica. Any thread.</summary>
internal interface IPartitions
{
    /// <summary>Returns null if no replica of the partition is running on this broker.</summary>
    IPartition? Find(in PartitionId id);

    /// <summary>Sorted by partition id.</summary>
    IReadOnlyList<IPartition> All();
}
