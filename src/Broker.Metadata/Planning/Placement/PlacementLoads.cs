using Broker.Model;

namespace Broker.Metadata;

/// <summary>The scales of placement: every broker's load, kept up as replicas are handed out.</summary>
internal sealed class PlacementLoads
{
    private readonly BrokerLoad[] _brokers;
    private readonly SortedDictionary<BrokerId, BrokerLoad> _byId = [];

    /// <param name="doubted">Taken only where others don't suffice.</param>
    public PlacementLoads(
        ClusterImage image,
        BrokerRegistration[] takers,
        TopicImage? topic,
        IReadOnlySet<BrokerId> doubted,
        LeaderRacks leaders)
    {
        RackMap map = image.Racks;
        var racks = new SortedDictionary<string, RackLoad>(StringComparer.Ordinal);
        foreach (BrokerRegistration broker in takers)
        {
            string key = map.KeyOf(broker.Id);
            if (!racks.TryGetValue(key, out RackLoad? rack))
            {
                racks.Add(key, rack = new RackLoad { LeaderRank = leaders.RankOf(broker.Id) });
            }

            rack.Brokers++;
            _byId.Add(
                broker.Id, new BrokerLoad(broker, rack, doubted.Contains(broker.Id), _byId.Count, image.Brokers.Count));
        }

        _brokers = [.. _byId.Values];
        foreach ((PlacementCounts.Pair pair, PlacementCounts.Counts counts) in image.Totals.Placements.Pairs)
        {
            Count(pair, counts);
        }

        if (topic is not null)
        {
            CountOwn(topic);
        }
    }

    public IReadOnlyList<BrokerLoad> Brokers => _brokers;

    /// <summary>Picks the brokers of the next partition.</summary>
    /// <param name="left">The partitions that are still to be placed, this one included.</param>
    public BrokerLoad[] TakeReplicas(int factor, int left)
    {
        List<BrokerLoad> taken = [];
        for (int i = 0; i < factor; i++)
        {
            // The last replicas decide which brokers get one more than the others.
            bool isLastRound = ((long)left * factor) - i < _brokers.Length;
            BrokerLoad next = _brokers.Where(broker => !taken.Contains(broker))
                .Aggregate((one, other) => Compare(one, other, taken, isLastRound) <= 0 ? one : other);
            next.InTopic++;
            next.InAll++;
            next.Rack.InTopic++;
            next.Rack.InPartition++;
            Share(next, taken);
        }

        foreach (BrokerLoad broker in taken)
        {
            broker.Rack.InPartition = 0;
        }

        return [.. taken];
    }

    private static void Share(BrokerLoad next, List<BrokerLoad> replicas)
    {
        foreach (BrokerLoad other in replicas)
        {
            next.Shared[other.Index]++;
            other.Shared[next.Index]++;
        }

        replicas.Add(next);
    }

    private static int Compare(BrokerLoad left, BrokerLoad right, List<BrokerLoad> taken, bool isLastRound)
    {
        int order = left.Standing.CompareTo(right.Standing);
        order = order != 0 ? order : left.Rack.InPartition.CompareTo(right.Rack.InPartition);
        order = order != 0 || taken.Count > 1 ? order : left.Rack.LeaderRank.CompareTo(right.Rack.LeaderRank);
        order = order != 0 ? order : left.InTopic.CompareTo(right.InTopic);
        order = order != 0 ? order : PerBroker(left, right).CompareTo(PerBroker(right, left));
        order = order != 0 || !isLastRound ? order : left.InAll.CompareTo(right.InAll);
        order = order != 0 ? order : taken.Sum(other => other.Shared[left.Index] - other.Shared[right.Index]);
        order = order != 0 ? order : left.InAll.CompareTo(right.InAll);
        return order != 0 ? order : left.Id.CompareTo(right.Id);
    }

    // Fractions compared without division: a/b < c/d as a*d < c*b.
    private static long PerBroker(BrokerLoad mine, BrokerLoad other) => (long)mine.Rack.InTopic * other.Rack.Brokers;

    private void Count(PlacementCounts.Pair pair, PlacementCounts.Counts counts)
    {
        if (!_byId.TryGetValue(pair.Broker, out BrokerLoad? own) || !_byId.TryGetValue(pair.Other, out var other))
            return;

        if (own == other)
            (own.InAll, own.LeadsInAll) = (counts.Shared, counts.Led);
        else
            (own.Shared[other.Index], own.Followers[other.Index], own.Seconds[other.Index]) = counts;
    }

    private void CountOwn(TopicImage topic)
    {
        foreach (PartitionImage partition in topic.Partitions)
        {
            foreach (BrokerLoad broker in partition.Replicas.Where(_byId.ContainsKey).Select(id => _byId[id]))
            {
                broker.InTopic++;
                broker.Rack.InTopic++;
                broker.LeadsInTopic += broker.Id == partition.Replicas[0] ? 1 : 0;
            }
        }
    }
}
