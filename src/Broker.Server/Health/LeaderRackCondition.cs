using Broker.Metadata;

namespace Broker.Server.Health;

/// <summary>Finds values of <c>leader.racks</c> that cannot take effect.</summary>
internal static class LeaderRackCondition
{
    public const string Kind = "leader_racks_unmet";

    /// <summary>Describes the first problem; null if there is none.</summary>
    public static string? Describe(ClusterImage image, Func<string, bool> canSeeTopic)
    {
        if (LeaderRacks.Of(image, null).Unknown.FirstOrDefault() is { } missing)
            return Unknown("the cluster", missing);

        foreach (TopicImage topic in image.Topics.Values)
        {
            var racks = LeaderRacks.Of(image, topic.Configs);
            if (racks.Names.Count == 0)
                continue;
            if (racks.Unknown.FirstOrDefault() is { } unknown)
                return Unknown(NameOf(topic), canSeeTopic(topic.Name) ? unknown : null);

            bool isOutside = topic.Partitions.Any(partition => partition.Target.All(each => racks.RankOf(each) > 0));
            if (isOutside && image.Brokers.Keys.Any(broker => racks.RankOf(broker) == 0 && image.IsAlive(broker)))
            {
                return $"partitions of {NameOf(topic)} have no replica in its first leader rack. "
                    + "The balancer moves them unless they are pinned or the rack lacks disk space; without it, run "
                    + "broker cluster rebalance.";
            }
        }

        return null;

        string NameOf(TopicImage topic) =>
            canSeeTopic(topic.Name) ? $"topic {topic.Name}" : "a topic that you may not describe";
        string Unknown(string owner, string? rack) =>
            $"{LeaderRacks.Config} of {owner} names {(rack is null ? "a rack" : $"rack '{rack}'")} that has no broker. "
            + LeaderRacks.DescribeRacks(image);
    }
}
