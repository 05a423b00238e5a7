using Broker.Metadata;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Health;

namespace Broker.Server.Monitoring;

/// <summary>
/// Warns about topics that have one replica because of a default. Only the metadata leader reports them, so that the
/// warning appears once.
/// </summary>
internal sealed class UnreplicatedTopics(
    IClusterView cluster, LiveOptions options, Func<ClusterImage, TopicDefaults> defaults)
{
    public const string Condition = "unreplicated_topics";

    public void Register(HealthConditions health)
    {
        health.Add(
            Condition, Severity.Warning, () => cluster.Controller == cluster.Self ? Describe() : null,
            (image, _) => Find(image, options.At(image), DefaultsToOne(image)).Select(topic => Affected.Of(topic)));
        health.Add(
            Condition, Severity.Warning, () => cluster.Controller == cluster.Self ? DescribeUnwritable() : null,
            (image, _) => FindUnwritable(image).Select(topic => Affected.Of(topic)));
    }

    private IEnumerable<TopicImage> FindUnwritable(ClusterImage image)
    {
        TopicConfigDefaults configs = options.At(image).Topics.Configs;

        // Whoever chose one replica may write to it with acks=1.
        HashSet<string> single = [.. Find(image, options.At(image), DefaultsToOne(image)).Select(each => each.Name)];
        return image.Topics.Values.Where(topic =>
            configs.SettingsOf(topic).MinInSyncReplicas is > 1 and int required
            && InternalTopics.FewestReplicas(topic) is var replicas && replicas < required
            && (replicas > 1 || single.Contains(topic.Name)));
    }

    private string? DescribeUnwritable() => FindUnwritable(cluster.Image).Count() is > 0 and int topics
        ? $"{topics} topic(s) have fewer replicas than their {TopicConfigTable.MinInSyncReplicas}, so they refuse "
            + "every write with acks=all. Run broker topic set-replication-factor TOPIC 3, or lower that config."
        : null;

    private bool DefaultsToOne(ClusterImage image) => defaults(image).ReplicationFactor == 1;

    private string? Describe()
    {
        ClusterImage image = cluster.Image;
        if (image.Brokers.Count < 2)
            return null;

        bool defaultsToOne = DefaultsToOne(image);
        int topics = Find(image, options.At(image), defaultsToOne).Count();
        if (topics == 0)
            return null;

        return $"{topics} topic(s) have one replica by default, so one failed disk loses their records. "
            + (image.Brokers.Count < 3 ? "Add a third broker and run" : "Run")
            + " broker topic set-replication-factor TOPIC 3"
            + (defaultsToOne ? $", then set {Settings.ReplicationFactor.Key}=3" : "")
            + $". To keep one replica, list the topic in {Settings.AllowedUnreplicated.Key}.";
    }

    private static IEnumerable<TopicImage> Find(ClusterImage image, BrokerOptions options, bool defaultsToOne)
    {
        var allowed = new TopicPatterns(options.Topics.AllowedUnreplicated);
        return from topic in image.Topics.Values
               where IsByDefault(topic) && InternalTopics.FewestReplicas(topic) == 1 && !allowed.Matches(topic.Name)
               select topic;

        // A topic whose origin was not recorded counts as long as the default would give it one replica.
        bool IsByDefault(TopicImage topic) => topic.Name switch
        {
            InternalTopics.ConsumerOffsets or InternalTopics.Schemas => options.Offsets.TopicReplicas != 1,
            InternalTopics.TransactionState => options.Transactions.TopicReplicas != 1,
            _ => image.SingleReplicaByDefault.TryGetValue(topic.Id, out bool isDefault) ? isDefault : defaultsToOne,
        };
    }
}
