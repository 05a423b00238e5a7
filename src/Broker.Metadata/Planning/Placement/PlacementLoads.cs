using Broker.Model;

namespace Broker.Metadata;

/// <summary>The scales of placement: every broker's load, kept up as replicas are handed out.</summary>
internal sealed class PlacementLoads
{
    private readonly BrokerLoad[] _brokers;
    private readonly SortedDictionary<BrokerId, BrokerLoad> _byId = [];

    /// <param name="doubted">Taken only where others don't suffice.</param>
    public PlacementLoads(ClusterImage image, TopicImage? topic, IReadOnlySet<BrokerId> doubted, LeaderRacks leaders)
    {
        RackMap map = image.Racks;
        var racks = new SortedDictionary<string, RackLoad>(StringComparer.Ordinal);
        foreach (BrokerRegistration broker in image.Brokers.Values.Where(broker => !broker.IsDraining))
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
        foreach (TopicImage existing in image.Topics.Values)
        {
            Count(existing, existing.Id == topic?.Id);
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
        order = order != 0 || taken.Count > 0 ? order : left.Rack.LeaderRank.CompareTo(right.Rack.LeaderRank);
        order = order != 0 ? order : left.Rack.InPartition.CompareTo(right.Rack.InPartition);
        order = order != 0 ? order : left.InTopic.CompareTo(right.InTopic);
        order = order != 0 ? order : PerBroker(left, right).CompareTo(PerBroker(right, left));
        order = order != 0 || !isLastRound ? order : left.InAll.CompareTo(right.InAll);
        order = order != 0 ? order : taken.Sum(other => other.Shared[left.Index] - other.Shared[right.Index]);
        order = order != 0 ? order : left.InAll.CompareTo(right.InAll);
        return order != 0 ? order : left.Id.CompareTo(right.Id);
    }

    // Fractions compared without division: a/b < c/d as a*d < c*b.
    private static long PerBroker(BrokerLoad mine, BrokerLoad other) => (long)mine.Rack.InTopic * other.Rack.Brokers;

    private void Count(TopicImage topic, bool same)
    {
        List<BrokerLoad> replicas = [];
        foreach (PartitionImage partition in topic.Partitions)
        {
            replicas.Clear();
            for (int i = 0; i < partition.Replicas.Length; i++)
            {
                if (_byId.TryGetValue(partition.Replicas[i], out BrokerLoad? broker))
                {
                    Add(broker, same, leads: i == 0);
                    Share(broker, replicas);
                }
            }

            if (replicas is [var first, var second, ..])
            {
                first.Seconds[second.Index]++;
                first.CountFollowers(replicas);
            }
        }
    }

    private static void Add(BrokerLoad broker, bool same, bool leads)
    {
        broker.InAll++;
        broker.LeadsInAll += leads ? 1 : 0;
        if (same)
        {
            broker.InTopic++;
            broker.Rack.InTopic++;
            broker.LeadsInTopic += leads ? 1 : 0;
        }
    }
}
