using Broker.Metadata;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Health;

namespace Broker.Server.Monitoring;

/// <summary>
/// Warns about topics that have one replica because of a default, and reports why they have not grown yet. Only the
/// metadata leader reports them, so that the warning appears once.
/// </summary>
internal sealed class UnreplicatedTopics(IClusterView cluster, LiveOptions options, ReplicaGrowth growth)
{
    public const string Condition = "unreplicated_topics";

    public void Register(HealthConditions health)
    {
        health.Add(
            Condition, Severity.Warning, () => cluster.Controller == cluster.Self ? Describe() : null,
            (image, _) => Find(image).Select(topic => Affected.Of(image, topic)));
        health.Add(
            Condition, Severity.Warning, () => cluster.Controller == cluster.Self ? DescribeUnwritable() : null,
            (image, _) => FindUnwritable(image).Select(topic => Affected.Of(image, topic)));
    }

    private IEnumerable<TopicImage> FindUnwritable(ClusterImage image)
    {
        TopicConfigDefaults configs = options.At(image).Topics.Configs;

        // Whoever chose one replica may write to it with acks=1.
        HashSet<string> single = [.. Find(image).Select(each => each.Name)];
        return image.Topics.Values.Where(topic =>
            configs.SettingsOf(topic).MinInSyncReplicas is > 1 and int required
            && InternalTopics.FewestReplicas(topic) is var replicas && replicas < required
            && (replicas > 1 || single.Contains(topic.Name)));
    }

    private string? DescribeUnwritable() => FindUnwritable(cluster.Image).Count() is > 0 and int topics
        ? $"{topics} topic(s) have fewer replicas than their {TopicConfigTable.MinInSyncReplicas}, so they refuse "
            + "every write with acks=all. Run broker topic set-replication-factor TOPIC 3, or lower that config."
        : null;

    private string? Describe()
    {
        ClusterImage image = cluster.Image;
        if (image.Brokers.Count < 2 || Find(image).ToList() is not [_, ..] topics)
            return null;

        return $"{topics.Count} topic(s) have one replica by default, so one failed disk loses their records. "
            + $"{DescribeRemedy(image, topics)}. To keep one replica, list the topic in "
            + $"{Settings.AllowedUnreplicated.Key}.";
    }

    private string DescribeRemedy(ClusterImage image, List<TopicImage> topics)
    {
        const string Manually = "run broker topic set-replication-factor TOPIC 3";
        BrokerOptions now = options.At(image);
        GrowthTargets targets = growth.TargetsIn(image);
        bool lacksTarget = topics.Exists(topic => targets.Of(topic.Name) == 1);
        return lacksTarget && image.Brokers.Count < DefaultReplication.SafeFactor ? "Add a third broker"
            : !now.Rebuilds.IsOn ? $"Set {Settings.RebuildReplicas.Key}=true, or {Manually}"
            : growth.Obstacle is { } obstacle ? $"They cannot be replicated, because {obstacle}"
            : lacksTarget && now.Topics is { HasReplicationFactor: true, ReplicationFactor: 1 }
                ? $"Set {Settings.ReplicationFactor.Key}=3, and they are replicated automatically"
            : lacksTarget ? "They are replicated once the cluster has three metadata voters, which it adds unless the "
                + "balancer is paused; see broker cluster voters list"
            : topics.Exists(topic => topic.Partitions.Any(each => each is { IsPinned: true, Target.Length: 1 }))
                ? $"Partitions that were placed manually are not replicated automatically, so {Manually}"
            : "They are being replicated; see broker cluster reassignments";
    }

    private IEnumerable<TopicImage> Find(ClusterImage image)
    {
        BrokerOptions now = options.At(image);
        var allowed = new TopicPatterns(now.Topics.AllowedUnreplicated);
        return from topic in image.Topics.Values
               where InternalTopics.FewestReplicas(topic) == 1 && IsByDefault(topic) && !allowed.Matches(topic.Name)
               select topic;

        bool IsByDefault(TopicImage topic) => topic.Name switch
        {
            InternalTopics.ConsumerOffsets or InternalTopics.Schemas => now.Offsets.TopicReplicas != 1,
            InternalTopics.TransactionState => now.Transactions.TopicReplicas != 1,
            _ => DefaultReplication.Caused(image, topic, replicas: 1),
        };
    }
}
