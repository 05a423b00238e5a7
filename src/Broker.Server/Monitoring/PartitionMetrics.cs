using Broker.Metadata;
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
            () => cluster.Image.Topics.Values.Sum(CountLeaderless));
        meter.Gauge(
            "broker.topics.two.replicas", null, "Topics of the whole cluster with a partition of two replicas.",
            () => cluster.Image.Topics.Values.Count(HasTwoReplicas));
        meter.Gauges(
            "broker.topic.size", "By", "Size of this broker's replicas.",
            () => meter.By("topic", BrokerMeter.Largest(Sizes(), maxSeries, BrokerMeter.Other)));
    }

    private int CountIsrBelow(Func<Partition, PartitionImage, int> required) => partitions.All().Count(partition =>
        partition.Status is { IsLeader: true } status
        && cluster.Image.FindPartition(partition.Id) is { } image
        && status.InSync.Count(cluster.IsAlive) < required(partition, image));

    private int CountLeaderless(TopicImage topic) =>
        Enumerable.Range(0, topic.Partitions.Count).Count(index => cluster.IsOffline(topic, index));

    private IEnumerable<(string, long)> Sizes() =>
        from partition in partitions.All()
        let topic = cluster.Image.FindTopic(partition.Id.Topic)
        where topic is not null
        select (topic.Name, partition.SizeInBytes);
}
