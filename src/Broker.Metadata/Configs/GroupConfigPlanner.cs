using System.Collections.Immutable;
using System.Globalization;
using Broker.Metadata.Exchanges;
using Broker.Model;

namespace Broker.Metadata;

/// <summary>Validates a change to a group's configs and turns it into a record.</summary>
internal static class GroupConfigPlanner
{
    public static Plan Change(ClusterImage image, GroupConfigSpec spec)
    {
        ImmutableSortedDictionary<string, string> before = image.ConfigsOfGroup(spec.Group);
        ImmutableSortedDictionary<string, string> configs = spec.ReplacesAll ? before.Clear() : before;
        foreach (ConfigChange change in spec.Changes)
        {
            if (Apply(change, ref configs) is { } error)
                return Refusal.OfConfig(change.Name, error);
        }

        // A missing config has always meant NAME.dlq, which such a queue does not have.
        const string Letters = ShareConfigTable.DeadLetterTopic;
        if (before.ContainsKey(Letters) && !configs.ContainsKey(Letters)
            && image.GroupOf(spec.Group).OmitsDeadLetterTopic)
        {
            configs = configs.Add(Letters, "");
        }

        if (DelayQueues.RefuseConfigs(image, spec.Group, before, configs) is { } refusal)
            return refusal;

        foreach ((string lower, string upper) in GroupConfigTable.Ordered)
        {
            if (Effective(lower) >= Effective(upper))
            {
                return Refusal.OfConfig(
                    lower,
                    $"Group config '{lower}' would be {Effective(lower)}; it must be less than '{upper}', which "
                    + $"would be {Effective(upper)}. Change both in one request.");
            }
        }

        return configs.SequenceEqual(before) ? Plan.Nothing : Plan.Of(new GroupConfigsChanged(spec.Group, configs));

        long Effective(string name) => long.Parse(
            configs.GetValueOrDefault(name) ?? spec.Defaults.GetValueOrDefault(name)
                ?? GroupConfigTable.Find(name)!.Default,
            CultureInfo.InvariantCulture);
    }

    private static string? Apply(ConfigChange change, ref ImmutableSortedDictionary<string, string> configs)
    {
        if (change is { Operation: ConfigOperation.Set, Value: { } hidden } && change.Name
            is ShareConfigTable.DeadLetterOwner or SubscriptionConfigs.Filter or SubscriptionConfigs.Selector)
        {
            configs = configs.SetItem(change.Name, hidden);
            return null;
        }

        IEnumerable<string> known = GroupConfigTable.All.Select(config => config.Name);
        if (change.Operation == ConfigOperation.Delete && !NearestName.IsMisspelling(change.Name, known))
        {
            configs = configs.Remove(change.Name);
            return null;
        }

        if (GroupConfigTable.Find(change.Name) is not { } definition)
            return $"There is no group config '{change.Name}'. Groups support {string.Join(", ", known)}.";
        if (change.Operation != ConfigOperation.Set)
            return $"Group config '{change.Name}' is not a list: it can only be set or deleted.";

        string value = definition.Normalize(change.Value ?? "");
        if (!definition.Allows(value))
            return $"Group config '{change.Name}' is '{value}'; it must be {definition.Allowed}.";

        configs = configs.SetItem(change.Name, value);
        return null;
    }
}
