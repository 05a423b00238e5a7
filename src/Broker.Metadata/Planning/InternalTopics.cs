using System.Collections.Immutable;
using System.Globalization;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>
/// Topics that the brokers write for themselves. Clients may read them; they neither write, delete nor grow them.
/// </summary>
internal static class InternalTopics
{
    /// <summary>Committed offsets and the members of groups: the log of the group coordinators.</summary>
    public const string ConsumerOffsets = "__consumer_offsets";

    /// <summary>Transactional ids, and how far their transactions are: the log of their coordinators.</summary>
    public const string TransactionState = "__transaction_state";

    /// <summary>Schemas, subjects and their configs: the log of the schema registry.</summary>
    public const string Schemas = "__schema_registry";

    public static bool IsInternal(string name) => name is ConsumerOffsets or TransactionState or Schemas;

    internal static bool IsAlwaysFlushed(string name) => IsInternal(name);

    /// <summary>The topic of the group coordinators, with Kafka's own configs.</summary>
    /// <param name="id">Drawn by the caller; used if the topic is created.</param>
    /// <param name="minInSync">What topics have by default; with fewer replicas than that nothing could ever be
    /// written, so it is never more than they are.</param>
    public static TopicWish OffsetsWish(
        TopicId id, int partitions, int replicationFactor, int minInSync) =>
        Wish(ConsumerOffsets, id, partitions, replicationFactor, minInSync);

    /// <summary>The topic of the transaction coordinators, with Kafka's own configs; as above.</summary>
    public static TopicWish TransactionsWish(
        TopicId id, int partitions, int replicationFactor, int minInSync) =>
        Wish(TransactionState, id, partitions, replicationFactor, minInSync);

    /// <summary>The schema registry's topic. Its segments are small, because brokers read all of it.</summary>
    public static TopicWish SchemasWish(TopicId id, int replicationFactor, int minInSync) =>
        Wish(Schemas, id, 1, replicationFactor, minInSync, segmentBytes: "16777216");

    private static TopicWish Wish(
        string name, TopicId id, int partitions, int replicationFactor, int minInSync,
        string segmentBytes = "104857600") => new(
        name,
        id,
        partitions,
        replicationFactor,
        [],
        [
            new(TopicConfigTable.CleanupPolicy, "compact"),
            new(TopicConfigTable.CompressionType, "producer"),
            new(TopicConfigTable.SegmentBytes, segmentBytes),
            new(TopicConfigTable.MinInSyncReplicas,
                Math.Min(minInSync, replicationFactor).ToString(CultureInfo.InvariantCulture)),
        ]);

    /// <summary>
    /// What a topic goes by that falls back to settings of brokers: those are meant for what clients write, and must
    /// not keep a coordinator from writing.
    /// </summary>
    public static TopicSettings Writable(TopicImage topic, TopicSettings settings) => !IsInternal(topic.Name)
        ? settings
        : settings with
        {
            MinInSyncReplicas = Math.Min(settings.MinInSyncReplicas, FewestVoters(topic)),
            MaxMessageBytes = Math.Max(settings.MaxMessageBytes, TopicSettings.Default.MaxMessageBytes),
        };

    // After a recovery, the target of a reassignment includes brokers that have not been replaced yet.
    private static int FewestVoters(TopicImage topic) =>
        topic.Partitions.Min(partition => Math.Min(partition.Original.Length, partition.Target.Length));

    public static int FewestReplicas(TopicImage topic) => topic.Partitions.Min(partition => partition.Target.Length);

    /// <summary>Null if clients may delete or grow a topic of this name.</summary>
    internal static Refusal? CheckChange(string name) => IsInternal(name)
        ? new Refusal(
            RefusalReason.InternalTopic, $"Topic '{name}' is internal: it cannot be deleted or given more partitions.")
        : null;
}
