using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Elections;

/// <summary>
/// Ranks the replicas that could take over this broker's leaderships, for one round of transfers. The best one is not
/// slow, has links with the most replicas, is not draining, is in the best leader rack, and leads the fewest
/// partitions, in that order. It does no I/O, and is not thread-safe.
/// </summary>
/// <param name="serving">The brokers that are alive and not impaired.</param>
/// <param name="slow">The brokers that are demoted or have a stalled disk. Their links come and go.</param>
/// <param name="links">The peers with two-way links, of this broker and of those that have reported theirs.</param>
internal sealed class LeaderRanking(
    ClusterImage image, BrokerId self, IReadOnlySet<BrokerId> serving, IReadOnlySet<BrokerId> slow,
    IReadOnlyDictionary<BrokerId, IReadOnlySet<BrokerId>> links)
{
    private Dictionary<BrokerId, int> Leaderships => field ??= image.Topics.Values
        .SelectMany(topic => topic.Partitions).CountBy(partition => partition.Leader).ToDictionary();

    /// <summary>Whether a peer of this broker has a link with a broker that this one lacks.</summary>
    public bool IsAnyPeerBetterConnected => links[self].Any(
        peer => links.GetValueOrDefault(peer)?.Any(other => other != self && !links[self].Contains(other)) == true);

    /// <summary>
    /// The best of the candidates, which then counts as leading one more partition. Null if none is serving and out of
    /// maintenance.
    /// </summary>
    public BrokerId? TakeBest(PartitionId partition, IEnumerable<BrokerId> candidates)
    {
        var racks = LeaderRacks.Of(image, partition.Topic);
        BrokerId? best = candidates
            .Where(broker => broker != self && serving.Contains(broker) && !image.IsInMaintenance(broker))
            .OrderBy(broker => (slow.Contains(broker), -LinkGain(partition, broker), image.IsDraining(broker),
                racks.RankOf(broker), Leaderships.GetValueOrDefault(broker)))
            .Cast<BrokerId?>().FirstOrDefault();
        if (best is { } taken)
            Leaderships[taken] = Leaderships.GetValueOrDefault(taken) + 1;
        return best;
    }

    /// <summary>Like <see cref="TakeBest"/>, among the candidates that reach more replicas than this broker.</summary>
    public BrokerId? TakeBetterConnected(PartitionId partition, IEnumerable<BrokerId> candidates) =>
        TakeBest(partition, candidates.Where(peer => links[self].Contains(peer) && LinkGain(partition, peer) > 0));

    /// <summary>How many more of the partition's replicas the broker reaches than this one; 0 if unknown.</summary>
    public int LinkGain(PartitionId partition, BrokerId broker) =>
        Counts(broker) && links.ContainsKey(broker) && image.FindPartition(partition) is { } found
            ? CountLinks(broker, found) - CountLinks(self, found)
            : 0;

    private int CountLinks(BrokerId broker, PartitionImage partition) =>
        partition.Replicas.Count(replica => links[broker].Contains(replica) && Counts(replica));

    // A slow or hung leader that hears too few voters has no other way to find a successor.
    private bool Counts(BrokerId broker) => broker == self || !slow.Contains(broker);
}
