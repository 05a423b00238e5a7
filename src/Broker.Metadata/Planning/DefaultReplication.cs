using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>The rules for topics that are created without a replication factor.</summary>
internal static class DefaultReplication
{
    /// <summary>The fewest replicas, or metadata voters, that keep working after the loss of one.</summary>
    public const int SafeFactor = 3;

    /// <summary>The factor that applies unless <c>default.replication.factor</c> is set.</summary>
    public static int BuiltIn(int voters) => Math.Clamp(voters, 1, SafeFactor);

    public static bool AppliesTo(TopicWish spec) =>
        spec is { ReplicationFactor: -1, Assignments.IsDefaultOrEmpty: true };

    /// <summary>
    /// Whether a new cluster has too few registered brokers for <see cref="Place"/>. That ends within moments, because
    /// the voters that elected the metadata leader are running.
    /// </summary>
    public static bool AwaitsRegistrations(ClusterImage image, TopicDefaults defaults) =>
        defaults.ExpectedBrokers.Count > 0 && image.Brokers.Count <= defaults.ReplicationFactor / 2;

    /// <summary>
    /// Places a new topic's partitions. If too few brokers are registered, a voter that has not registered gets the
    /// last replica, so that a new cluster accepts topics as soon as it has a majority. When that broker registers, it
    /// catches up as after a disk replacement (see <see cref="ClusterImage.IsPredecessors"/>).
    /// </summary>
    internal static Refusal? Place(
        ClusterImage image,
        int count,
        TopicDefaults defaults,
        IReadOnlySet<BrokerId> doubted,
        LeaderRacks racks,
        out ImmutableArray<ImmutableArray<BrokerId>> partitions)
    {
        int factor = defaults.ReplicationFactor;
        int missing = factor - image.Brokers.Count;
        BrokerId[] expected = [.. defaults.ExpectedBrokers.Except(image.Brokers.Keys).Order().Take(missing)];
        if (expected.Length != missing || image.Brokers.Keys.Count(image.IsAlive) <= factor / 2)
            expected = [];

        Refusal? refusal =
            ReplicaPlacer.Place(image, null, count, factor - expected.Length, doubted, racks, out partitions);
        partitions = [.. partitions.Select(replicas => replicas.AddRange(expected))];
        return refusal;
    }

    /// <summary>Extends a plan that creates a topic with one or two replicas so that it records why.</summary>
    public static Plan RecordOrigin(TopicWish spec, Plan plan) =>
        plan.Records is [TopicCreated { Partitions: [{ Length: < SafeFactor }, ..] } topic, ..]
            ? Plan.Of([.. plan.Records, new SingleReplicaCreated(topic.Topic, AppliesTo(spec))])
            : plan;

    /// <summary>Whether a topic has so few replicas because of a default, and not by request.</summary>
    public static bool Caused(ClusterImage image, TopicImage topic, int replicas)
    {
        // Brokers create their own topics with an explicit factor, which they take from a default.
        if (InternalTopics.IsInternal(topic.Name))
            return true;
        if (image.SingleReplicaByDefault.TryGetValue(topic.Id, out bool isDefault))
            return isDefault;

        // A cluster that began with release 1.1.0 or later has every origin, so it was a user or a restore onto fewer
        // brokers that removed replicas. In an older cluster the origin is unknown, and a default is the safe reading.
        return replicas == 1 && (image.BuiltInReplicationFactor == 1 || image.Generation > 0);
    }
}
