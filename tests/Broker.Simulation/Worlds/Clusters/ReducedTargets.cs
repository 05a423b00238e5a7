using Broker.Metadata;
using Broker.Model;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>
/// The reassignments that dropped an offline broker from their target. Only these may end with a replica count that no
/// client requested.
/// </summary>
internal sealed class ReducedTargets
{
    private readonly HashSet<(PartitionId, int)> _counts = [];

    /// <summary>A new partition has as many replicas as its topic's first one.</summary>
    public bool Contains(PartitionId id, int replicas) =>
        _counts.Contains((id, replicas)) || _counts.Contains((new PartitionId(id.Topic, 0), replicas));

    public void Committed(IEnumerable<MetadataRecord> records, ClusterImage before)
    {
        foreach (PartitionTarget target in records.OfType<PartitionsReassigned>().SelectMany(each => each.Partitions))
        {
            var id = new PartitionId(target.Topic, target.Partition);
            if (before.FindPartition(id) is { Reassignment: not null } moving
                && target.Replicas.Length >= moving.Original.Length && target.Replicas.Length < moving.Target.Length
                && !moving.Target.Except(target.Replicas).Any(before.IsAlive))
            {
                _counts.Add((id, target.Replicas.Length));
            }
        }
    }
}
