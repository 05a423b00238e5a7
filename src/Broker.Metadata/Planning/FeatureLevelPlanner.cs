using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>Raises the cluster's feature level, and refuses what needs a newer one.</summary>
internal static class FeatureLevelPlanner
{
    /// <summary>
    /// Nothing where the cluster is at that level already. Only brokers that are alive are asked: one that is gone
    /// and does not know the level is told so when it comes back.
    /// </summary>
    public static Plan Raise(ClusterImage image, int level)
    {
        if (level == image.Level)
            return Plan.Nothing;

        if (level < image.Level)
        {
            return Plan.Refuse(
                RefusalReason.InvalidLevel,
                $"The cluster is at feature level {image.Level} and cannot be downgraded: data written at this level "
                + "would be unreadable.");
        }

        ImmutableArray<BrokerRegistration> older =
            [.. image.Brokers.Values.Where(broker => broker.IsAlive && broker.Details.NewestLevel < level)];
        if (!older.IsEmpty)
        {
            return Plan.Refuse(
                RefusalReason.UnsupportedLevel,
                $"{string.Join(", ", older.Select(Told))}, so the cluster stays at {image.Level}: upgrade and restart "
                + "it, or stop it if it is being retired; then run `broker cluster finalize` again.");
        }

        return level <= FeatureLevel.Newest
            ? Plan.Of(new FeatureLevelRaised(level))
            : Plan.Refuse(
                RefusalReason.UnsupportedLevel,
                $"This version supports feature levels {FeatureLevel.Floor} to {FeatureLevel.Newest}, not {level}.");
    }

    /// <summary>Null where the cluster is at the level that something needs.</summary>
    /// <param name="what">The subject of the message's first sentence.</param>
    public static Refusal? Require(ClusterImage image, int level, string what) => image.Level >= level
        ? null
        : new Refusal(
            RefusalReason.LevelTooOld,
            $"{what} needs feature level {level}; this cluster is at {image.Level}. Upgrade all brokers, then run "
            + "`broker cluster finalize`.");

    private static string Told(BrokerRegistration broker) =>
        $"Broker {broker.Id} supports feature levels {broker.Details.OldestLevel} to {broker.Details.NewestLevel}";
}
