using System.Collections.Immutable;
using Broker.Model;
using MessagePack;

namespace Broker.Metadata.Exchanges;

/// <summary>
/// Lists the configs that a user has set or deleted for a declared queue, in place of any earlier list. They override
/// its arguments and policies, even where they have the value that those imply.
/// </summary>
/// <param name="Configs">In ordinal order.</param>
[MessagePackObject]
internal sealed record QueueOverrides(
    [property: Key(0)] TopicId Queue, [property: Key(1)] ImmutableArray<string> Configs) : TopologyRecord
{
    private static readonly string[] OfArguments =
        [.. default(QueueArguments).AllConfigs().Select(each => each.Config)];

    [IgnoreMember]
    public override int RequiredLevel => FeatureLevel.QueueOverrides;

    /// <summary>
    /// Adds the records that a change of a declared queue's topic or group configs needs. Clients switch a rule off by
    /// deleting its config, so a deletion overrides too, unless it removes an earlier override.
    /// </summary>
    /// <param name="replacesAll">Such a request repeats what it has read, so it makes no config an override.</param>
    public static Plan AddTo(
        Plan plan, ClusterImage image, string name, IEnumerable<ConfigChange> changes, bool replacesAll)
    {
        TopicImage? topic = plan.Refusal is null ? image.FindTopic(name) : null;
        if (topic is null || image.Topology.FindQueue(topic.Id) is null)
            return plan;
        ClusterImage next = image.Apply(plan.Records, image.Index + 1);
        if (next.Topology.FindQueue(topic.Id) is not { } queue)
            return plan;

        // The broker itself gives an auto-delete queue an expiry.
        string[] named =
        [
            .. changes.Select(each => each.Name).Intersect(OfArguments)
                .Where(key => !replacesAll && !(queue.IsAutoDelete && key == QueueConfigs.UnusedExpiryMs)),
        ];
        List<MetadataRecord> records = [.. plan.Records];

        // Without this config, a byte limit would follow the arguments instead of the config's default.
        bool rejects = named.Contains(QueueConfigs.Overflow) && ValueOf(next, QueueConfigs.Overflow) is null;
        if (rejects)
        {
            var configs = next.Topics[name].Configs.Add(QueueConfigs.Overflow, "reject");
            records.Add(new TopicConfigsChanged(topic.Id, configs));
        }

        ImmutableArray<string> before = queue.Overrides?.Configs ?? [];
        ImmutableArray<string> after = [.. before.Union(named).Where(Overrides).Order(StringComparer.Ordinal)];
        if (!after.SequenceEqual(before))
            records.Add(new QueueOverrides(topic.Id, after));
        return Plan.Of([.. records]);

        string? ValueOf(ClusterImage at, string key) =>
            at.Topics[name].Configs.GetValueOrDefault(key) ?? at.ConfigsOfGroup(name).GetValueOrDefault(key);

        bool Overrides(string key) => ValueOf(next, key) is not null || (rejects && key == QueueConfigs.Overflow)
            || ValueOf(image, key) is not { } old
            || (!before.Contains(key) && queue.Settings.ToConfigs().Any(at => (at.Config, at.Value) == (key, old)));
    }
}
