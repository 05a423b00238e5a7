using Broker.Metadata;
using Broker.Model;

namespace Broker.Testing.Waits;

/// <summary>Has every leader apply what became due when time was skipped.</summary>
internal sealed class DueWorkCheck(TestCluster cluster)
{
    public async Task<string?> FindObstacleAsync(CancellationToken token)
    {
        TestBroker[] brokers = [.. cluster.Connected];
        (string Partition, TestBroker? Leader)[] leaders = FindLeaders(brokers);
        if (leaders.FirstOrDefault(each => each.Leader is null).Partition is { } leaderless)
            return $"{leaderless} has no leader";

        foreach (TestBroker broker in brokers)
        {
            if (await broker.Node.RunDueWorkAsync(token).WaitAsync(token).ConfigureAwait(false) is { } obstacle)
                return $"on broker {broker.Id}, {obstacle}";
            if (broker.Node.MetadataLeader == broker.Options.Id
                && broker.Node.Timeouts?.FindUnusedQueue() is { } unused)
            {
                return $"the unused queue '{unused}' is expiring";
            }
        }

        return leaders.SequenceEqual(FindLeaders(brokers)) ? null : "leaders are changing";
    }

    // A partition without a majority can apply nothing. Healing repeats this check.
    private (string, TestBroker?)[] FindLeaders(TestBroker[] brokers)
    {
        ClusterImage? image = brokers.Select(broker => broker.Node.Cluster?.Image).MaxBy(each => each?.Index);
        return
        [
            .. from topic in image?.Topics.Values ?? []
               from index in Enumerable.Range(0, topic.Partitions.Count)
               let replicas = topic.Partitions[index].Replicas
               where 2 * brokers.Count(broker => replicas.Contains(broker.Options.Id)) > replicas.Length
               select ($"{topic.Name}-{index}", cluster.FindAgreed(broker => broker.LeaderOf(topic.Name, index))),
        ];
    }
}
