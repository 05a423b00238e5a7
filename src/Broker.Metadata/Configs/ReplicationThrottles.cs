using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.CompilerServices;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// Replication quotas (KIP-73): topic configs name the throttled replicas, and broker configs give the rates.
/// </summary>
internal static class ReplicationThrottles
{
    public const string LeaderRate = "leader.replication.throttled.rate";
    public const string FollowerRate = "follower.replication.throttled.rate";

    private const string AllReplicas = "*";

    // A list can name thousands of replicas and is consulted for each catch-up read.
    private static readonly ConditionalWeakTable<string, HashSet<(int, int)>> Parsed = [];

    /// <summary>The rate in bytes per second at which this leader may send; null if it is not throttled.</summary>
    public static long? OfLeader(ClusterImage image, PartitionId partition, BrokerId leader) =>
        RateOf(image, partition, leader, TopicConfigTable.LeaderThrottledReplicas, LeaderRate);

    /// <summary>The rate in bytes per second at which this follower may receive; null if it is not throttled.</summary>
    public static long? OfFollower(ClusterImage image, PartitionId partition, BrokerId follower) =>
        RateOf(image, partition, follower, TopicConfigTable.FollowerThrottledReplicas, FollowerRate);

    /// <summary>The listed pairs of partition and broker, or null if the list is malformed.</summary>
    internal static HashSet<(int, int)>? ParseReplicas(string list)
    {
        HashSet<(int, int)> replicas = [];
        if (list == AllReplicas)
            return replicas;

        foreach (string item in ConfigValues.Items(list).Where(item => item.Length > 0))
        {
            if (item.Split(':') is not [var first, var second]
                || !int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                || !int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out int broker))
                return null;
            replicas.Add((partition, broker));
        }

        return replicas;
    }

    private static long? RateOf(ClusterImage image, PartitionId id, BrokerId broker, string listKey, string rateKey)
    {
        if (image.FindTopic(id.Topic)?.Configs.GetValueOrDefault(listKey) is not { } list)
            return null;

        bool isListed = list == AllReplicas
            || Parsed.GetValue(list, text => ParseReplicas(text) ?? []).Contains((id.Index, broker.Value));
        string? rate = image.ConfigsOf(broker).GetValueOrDefault(rateKey)
            ?? image.ConfigsOf(BrokerId.None).GetValueOrDefault(rateKey);
        return isListed && long.TryParse(rate, CultureInfo.InvariantCulture, out long bytes)
            ? Math.Max(bytes, 1)
            : null;
    }
}
