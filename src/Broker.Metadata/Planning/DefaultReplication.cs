using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>The rules for topics that are created without a replication factor.</summary>
internal static class DefaultReplication
{
    /// <summary>The factor that applies unless <c>default.replication.factor</c> is set.</summary>
    public static int BuiltIn(ClusterImage image, int voters) => Math.Clamp(voters, 1, image.BuiltInReplicationFactor);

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

    /// <summary>Extends a plan that creates a topic with one replica so that it records why.</summary>
    public static Plan RecordOrigin(ClusterImage image, TopicWish spec, Plan plan) =>
        image.Level >= FeatureLevel.DefaultReplication
        && plan.Records is [TopicCreated { Partitions: [[_], ..] } topic, ..]
            ? Plan.Of([.. plan.Records, new SingleReplicaCreated(topic.Topic, AppliesTo(spec))])
            : plan;
}
