using Broker.Metadata;

namespace Broker.Server.Health;

/// <summary>Finds values of <c>leader.racks</c> that cannot take effect.</summary>
internal static class LeaderRackCondition
{
    public const string Kind = "leader_racks_unmet";

    /// <summary>Null if there is no problem.</summary>
    public static string? Describe(ClusterImage image) =>
        LeaderRacks.Of(image, null).Unknown.FirstOrDefault() is { } missing
            ? $"{LeaderRacks.Config} of the cluster names rack '{missing}' that has no broker. "
                + LeaderRacks.DescribeRacks(image)
        : FindTopics(image).Any()
            ? $"{LeaderRacks.Config} cannot take effect for some topics. The balancer moves their replicas unless they "
                + "are pinned or the rack lacks disk space; without it, run broker cluster rebalance. "
                + LeaderRacks.DescribeRacks(image)
        : null;

    public static IEnumerable<Affected> FindTopics(ClusterImage image)
    {
        foreach (TopicImage topic in image.Topics.Values)
        {
            var racks = LeaderRacks.Of(image, topic.Configs);
            if (racks.Names.Count == 0)
                continue;

            bool isOutside = topic.Partitions.Any(partition => partition.Target.All(each => racks.RankOf(each) > 0));
            if (racks.Unknown.FirstOrDefault() is { } unknown)
                yield return Affected.Of(image, topic, note: $"names rack '{unknown}', which has no broker");
            else if (isOutside && image.Brokers.Keys.Any(broker => racks.RankOf(broker) == 0 && image.IsAlive(broker)))
                yield return Affected.Of(image, topic, note: "partitions have no replica in its first leader rack");
        }
    }
}
