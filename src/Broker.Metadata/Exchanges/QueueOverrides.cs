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
    private const string Overflow = QueueConfigs.Overflow;

    private static readonly string[] OfArguments =
        [.. default(QueueArguments).AllConfigs().Select(each => each.Config)];

    /// <summary>
    /// Adds the records that a change of a declared queue's topic or group configs needs. Clients switch a rule off by
    /// deleting its config, so a deletion overrides too, unless it removes an earlier override. The overflow cannot be
    /// switched off, so deleting its config returns to the arguments and policies.
    /// </summary>
    /// <param name="replacesAll">Such a request repeats what it has read, so it makes no config an override.</param>
    public static Plan AddTo(
        Plan plan, ClusterImage image, string name, IEnumerable<ConfigChange> changes, bool replacesAll)
    {
        if (plan.Refusal is not null || image.FindQueue(name)?.Declaration is null)
            return plan;
        ClusterImage next = image.Apply(plan.Records, image.Index + 1);
        if (next.FindQueue(name) is not { Declaration: { } declared } queue)
            return plan;

        // The broker itself gives an auto-delete queue an expiry.
        string[] named =
        [
            .. changes.Select(each => each.Name).Intersect(OfArguments)
                .Where(key => !replacesAll && !(declared.IsAutoDelete && key == QueueConfigs.UnusedExpiryMs)),
        ];
        List<MetadataRecord> records = [.. plan.Records];
        bool resets = ValueOf(next, Overflow) is null && (named.Contains(Overflow) || ValueOf(image, Overflow) != null);

        // A broker of 1.4.0 forwards 'reject' as a deletion.
        bool rejects = image.Level < FeatureLevel.OverflowResets;
        if (resets && (rejects ? "reject" : declared.ImpliedConfigs.GetValueOrDefault(Overflow)) is { } overflow)
            records.Add(new TopicConfigsChanged(queue.Id, queue.Topic!.Configs.Add(Overflow, overflow)));

        ImmutableArray<string> before = declared.Overrides?.Configs ?? [];
        ImmutableArray<string> after = [.. before.Union(named).Where(Overrides).Order(StringComparer.Ordinal)];
        if (!after.SequenceEqual(before))
            records.Add(new QueueOverrides(queue.Id, after));
        return Plan.Of([.. records]);

        string? ValueOf(ClusterImage at, string key) =>
            at.Topics[name].Configs.GetValueOrDefault(key) ?? at.ConfigsOfGroup(name).GetValueOrDefault(key);

        bool Overrides(string key) => resets && key == Overflow ? rejects
            : ValueOf(next, key) is not null || ValueOf(image, key) is not { } old
                || (!before.Contains(key) && declared.ImpliedConfigs.GetValueOrDefault(key) == old);
    }
}
