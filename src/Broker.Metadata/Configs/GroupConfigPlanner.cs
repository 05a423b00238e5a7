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

        configs = WithResetDeadLetters(image, spec.Group, configs);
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

    /// <summary>A missing config has always meant <c>NAME.dlq</c>, so a queue without that topic stores none.</summary>
    public static ImmutableSortedDictionary<string, string> WithResetDeadLetters(
        ClusterImage image, string group, ImmutableSortedDictionary<string, string> configs)
    {
        const string Key = ShareConfigTable.DeadLetterTopic;
        bool isReset = image.ConfigsOfGroup(group).ContainsKey(Key) && !configs.ContainsKey(Key);
        return isReset && image.GroupOf(group).OmitsDeadLetterTopic ? configs.Add(Key, "") : configs;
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
