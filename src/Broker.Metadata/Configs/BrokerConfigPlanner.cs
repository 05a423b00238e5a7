using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>What is set on a broker, or for all of them, is changed while they run.</summary>
internal static class BrokerConfigPlanner
{
    /// <summary>The records that make it so, nothing where it is so already, or why not.</summary>
    /// <param name="disks">For <see cref="DrainPlanner"/>, if the broker is to leave.</param>
    public static Plan Change(
        ClusterImage image, BrokerConfigWish wish, IReadOnlyDictionary<BrokerId, RoomReport> disks)
    {
        if (wish.Broker != BrokerId.None && !image.Brokers.ContainsKey(wish.Broker))
            return DrainPlanner.NotRegistered(image, wish.Broker);

        Plan marked = wish.IsDraining is { } isDraining
            ? DrainPlanner.Mark(image, wish.Broker, isDraining, disks)
            : Plan.Nothing;
        if (marked.Refusal is not null)
            return marked;

        ImmutableSortedDictionary<string, string> before = image.ConfigsOf(wish.Broker);
        ImmutableSortedDictionary<string, string> after = Apply(wish, before);
        if (after.SequenceEqual(before))
            return marked;

        string[] named = [.. wish.Changes.Select(change => change.Name)];
        return LeaderRacks.ValidateDefault(image, after) is { } refusal
            ? refusal
            : Plan.Of([.. marked.Records, .. KeptValues.Configure(image, wish.Broker, after, named)]);
    }

    private static ImmutableSortedDictionary<string, string> Apply(
        BrokerConfigWish wish, ImmutableSortedDictionary<string, string> before)
    {
        // The committed values are not the caller's to replace, unless the request names them.
        ImmutableSortedDictionary<string, string> configs =
            wish.ReplacesAll ? before.RemoveRange(before.Keys.Where(key => key != KeptValues.Config)) : before;
        foreach (ConfigChange change in wish.Changes)
        {
            configs = change is { Operation: ConfigOperation.Set, Value: { } value }
                ? configs.SetItem(change.Name, value)
                : configs.Remove(change.Name);
        }

        // A started drain lasts exactly as long as the draining mark.
        return wish.IsDraining != false && before.TryGetValue(ClusterImage.DrainStartedConfig, out string? started)
            ? configs.SetItem(ClusterImage.DrainStartedConfig, started)
            : configs.Remove(ClusterImage.DrainStartedConfig);
    }
}
