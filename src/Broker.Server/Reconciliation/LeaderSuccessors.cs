using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Reconciliation;

/// <summary>
/// Spreads the leaderships of a broker that stops or enters maintenance: each goes to the in-sync replica in the
/// best leader rack that leads the fewest partitions. Not thread-safe.
/// </summary>
internal sealed class LeaderSuccessors(ClusterImage image, BrokerId self)
{
    private readonly Dictionary<BrokerId, int> _leads = image.Topics.Values.SelectMany(topic => topic.Partitions)
        .CountBy(partition => partition.Leader).ToDictionary();

    /// <summary>Null if no other replica is in sync on a live broker that is not in maintenance.</summary>
    public BrokerId? Take(PartitionId partition, IEnumerable<BrokerId> inSync)
    {
        var racks = LeaderRacks.Of(image, partition.Topic);
        BrokerId? next = inSync
            .Where(broker => broker != self && image.IsAlive(broker) && !image.IsInMaintenance(broker))
            .OrderBy(broker => (image.IsDraining(broker), racks.RankOf(broker), _leads.GetValueOrDefault(broker)))
            .Cast<BrokerId?>().FirstOrDefault();
        if (next is { } taken)
            _leads[taken] = _leads.GetValueOrDefault(taken) + 1;
        return next;
    }
}
