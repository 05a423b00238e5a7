using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Partitions;

namespace Broker.Server.Monitoring;

/// <summary>The availability and size of partitions.</summary>
internal sealed class PartitionMetrics(ClusterView cluster, HostedPartitions partitions, int maxSeries)
{
    /// <summary>A majority of two replicas is both, so such a topic tolerates no stopped broker.</summary>
    public static bool HasTwoReplicas(TopicImage topic) =>
        topic.Partitions.Any(partition => partition.Original.Length == 2);

    public void Register(BrokerMeter meter)
    {
        // As in Kafka, replicas that a reassignment is still adding do not count as missing.
        meter.Gauge(
            "broker.partitions.under.replicated", null, "Led partitions with a replica outside the ISR.",
            () => CountIsrBelow((_, image) => Math.Min(image.Original.Length, image.Target.Length)));
        meter.Gauge(
            "broker.partitions.under.min.isr", null, "Led partitions whose ISR is below min.insync.replicas.",
            () => CountIsrBelow((led, _) => led.Settings.MinInSyncReplicas));
        meter.Gauge(
            "broker.partitions.leaderless", null, "Partitions of the whole cluster without a leader or a quorum.",
            CountLeaderless);
        meter.Gauge(
            "broker.topics.two.replicas", null, "Topics of the whole cluster with a partition of two replicas.",
            () => cluster.Image.Totals.TwoReplicaPartitions == 0
                ? 0
                : cluster.Image.Topics.Values.Count(HasTwoReplicas));
        meter.Gauges(
            "broker.topic.size", "By", "Size of this broker's replicas.",
            () => meter.By("topic", BrokerMeter.Largest(Sizes(), maxSeries, BrokerMeter.Other)));
    }

    private int CountIsrBelow(Func<Partition, PartitionImage, int> required)
    {
        ClusterView view = cluster.ForOnePass();
        int count = 0;
        foreach ((TopicImage topic, Partition partition) in Hosted())
        {
            if (partition.Status is not { IsLeader: true } status || partition.Id.Index >= topic.Partitions.Count)
                continue;
            int alive = 0;
            foreach (BrokerId replica in status.InSync)
                alive += view.IsAlive(replica) ? 1 : 0;
            count += alive < required(partition, topic.Partitions[partition.Id.Index]) ? 1 : 0;
        }

        return count;
    }

    private long CountLeaderless()
    {
        ClusterView view = cluster.ForOnePass();
        int count = 0;
        foreach (TopicImage topic in view.Image.Topics.Values)
        {
            for (int index = 0; index < topic.Partitions.Count; index++)
                count += view.IsOffline(topic, index) ? 1 : 0;
        }

        return count;
    }

    private IEnumerable<(string, long)> Sizes() => Hosted().Select(each => (each.Topic.Name, each.Replica.SizeInBytes));

    // A topic's replicas are adjacent, so it is looked up once.
    private IEnumerable<(TopicImage Topic, Partition Replica)> Hosted()
    {
        TopicImage? topic = null;
        foreach (Partition partition in partitions.All())
        {
            if (topic?.Id != partition.Id.Topic)
                topic = cluster.Image.FindTopic(partition.Id.Topic);
            if (topic is not null)
                yield return (topic, partition);
        }
    }
}
