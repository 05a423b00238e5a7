using System.Collections.Immutable;
using Broker.Model;
using MessagePack;

namespace Broker.Metadata.Exchanges;

/// <summary>
/// Lists the configs that a user has set for a declared queue, in place of any earlier list. They override its
/// arguments and policies, even where they have the value that those imply.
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

    /// <summary>Adds the record that a change of a queue's topic or group configs needs, if any.</summary>
    /// <param name="replacesAll">Such a request repeats what it has read, so it makes no config an override.</param>
    public static Plan AddTo(
        Plan plan, ClusterImage image, string name, IEnumerable<ConfigChange> changes, bool replacesAll)
    {
        if (plan.Refusal is not null || image.Level < FeatureLevel.QueueOverrides
            || image.FindTopic(name) is not { } topic || image.Topology.FindQueue(topic.Id) is null)
        {
            return plan;
        }

        ClusterImage next = image.Apply(plan.Records, image.Index + 1);
        if (next.Topology.FindQueue(topic.Id) is not { } queue)
            return plan;

        // The broker itself gives an auto-delete queue an expiry.
        IEnumerable<string> set = changes.Select(each => each.Name).Intersect(OfArguments)
            .Where(key => !replacesAll && !(queue.IsAutoDelete && key == QueueConfigs.UnusedExpiryMs));
        ImmutableArray<string> before = queue.Overrides?.Configs ?? [];
        ImmutableArray<string> after =
        [
            .. before.Union(set)
                .Where(key => next.Topics[name].Configs.ContainsKey(key) || next.ConfigsOfGroup(name).ContainsKey(key))
                .Order(StringComparer.Ordinal),
        ];
        return after.SequenceEqual(before) ? plan : Plan.Of([.. plan.Records, new QueueOverrides(topic.Id, after)]);
    }
}
