using Broker.Chaos.Histories;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Runs;

/// <summary>Finds failovers and shrinking ISRs in successive descriptions of partitions.</summary>
internal sealed class PartitionChanges
{
    /// <summary>The last state in which each partition had a leader.</summary>
    private readonly Dictionary<TopicPartition, PartitionDescription> _known = [];

    /// <returns>Pairs of <see cref="Functions.Failover"/> or <see cref="Functions.LeftIsr"/> and a broker.</returns>
    public HashSet<(string Function, BrokerId Broker)> Update(
        IReadOnlyCollection<(TopicPartition Name, PartitionDescription State)> partitions)
    {
        HashSet<(string, BrokerId)> changes = [];
        foreach ((TopicPartition name, PartitionDescription now) in partitions)
        {
            if (now.Leader == BrokerId.None)
                continue;
            if (_known.TryGetValue(name, out PartitionDescription? before))
            {
                // Each description may come from another broker, whose metadata may be stale.
                if (now.LeaderEpoch.Value < before.LeaderEpoch.Value)
                    continue;
                bool isRebalanced = !now.Replicas.Contains(before.Leader)
                    || (now.Leader == now.Replicas[0] && now.InSync.Contains(before.Leader));
                if (now.Leader != before.Leader && !isRebalanced)
                    changes.Add((Functions.Failover, before.Leader));
                foreach (BrokerId broker in before.InSync.Intersect(now.Replicas).Except(now.InSync))
                    changes.Add((Functions.LeftIsr, broker));
            }

            _known[name] = now;
        }

        foreach (TopicPartition deleted in _known.Keys.Except(partitions.Select(each => each.Name)).ToArray())
            _known.Remove(deleted);
        return changes;
    }
}
