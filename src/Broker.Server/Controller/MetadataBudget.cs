using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Budgets;
using static Broker.Metadata.ImageSizes;
using static Broker.Server.Budgets.StateBudget;

namespace Broker.Server.Controller;

/// <summary>
/// Estimates the memory of the metadata image and of the replicas that it places. The metadata leader applies its own
/// limits to every broker.
/// </summary>
internal sealed class MetadataBudget(StateBudgets budgets)
{
    /// <summary>The heap of a hibernating replica, 10.5 KiB. Its entries and producers have their own limits.</summary>
    public const int ReplicaBytes = 10_752;

    private const int EntryBytes = ImageSizes.Entry;

    /// <summary>Updates the usage of this broker. One caller at a time.</summary>
    public void Measure(ClusterImage image, BrokerId self)
    {
        budgets.Replicas.Add(null, ReplicasOf(image.Totals.Placements).GetValueOrDefault(self) - budgets.Replicas.Used);
        budgets.Metadata.Add(null, image.Totals.Bytes - budgets.Metadata.Used);
        budgets.Access.Add(null, AccessOf(image.Access).Sum(entry => entry.Bytes) - budgets.Access.Used);
    }

    /// <summary>Returns the plan, or a refusal if it exceeds a budget. Internal topics are always admitted.</summary>
    public Plan Admit(ClusterImage image, Plan plan)
    {
        foreach (MetadataRecord record in plan.Records)
        {
            string? refusal = record switch
            {
                TopicCreated topic when !InternalTopics.IsInternal(topic.Name) =>
                    AdmitPartitions(topic.Name, topic.Partitions, OfTopic(topic.Name, topic.Configs)),
                PartitionsAdded added when image.FindTopic(added.Topic) is { } topic =>
                    AdmitPartitions(topic.Name, added.Partitions, 0),
                TopicConfigsChanged changed when image.FindTopic(changed.Topic) is { } topic => AdmitMetadata(
                    topic.Name, OfTopic(topic.Name, changed.Configs) - OfTopic(topic.Name, topic.Configs), true),
                GroupConfigsChanged { Group: var group } changed => AdmitMetadata(
                    group,
                    OfGroup(group, changed.Configs) - OfGroup(group, image.ConfigsOfGroup(group)),
                    image.GroupConfigs.ContainsKey(group)),
                AccessChanged changed => AdmitAccess(image.Access, image.Access.Apply(changed)),
                _ => null,
            };
            if (refusal is not null)
                return Plan.Refuse(RefusalReason.BudgetFull, refusal);
        }

        return plan;

        string? AdmitPartitions(string topic, ImmutableArray<ImmutableArray<BrokerId>> partitions, long topicBytes) =>
            AdmitReplicas(image, topic, partitions.SelectMany(replicas => replicas))
            ?? AdmitMetadata(topic, topicBytes + (partitions.Length * EntryBytes), false);

        string? AdmitMetadata(string name, long growth, bool isExisting)
        {
            string owner = FairShare.OwnerOf(name);
            return growth <= 0 ? null : budgets.Metadata.AdmitMeasured(
                owner, growth, isExisting, image.Totals.Bytes,
                () => ByOwner(MetadataOf(image)).GetValueOrDefault(owner));
        }
    }

    private static Dictionary<string, long> ByOwner(IEnumerable<(string Name, long Bytes)> entries) => entries
        .AggregateBy(entry => FairShare.OwnerOf(entry.Name), 0L, (sum, entry) => sum + entry.Bytes).ToDictionary();

    private static Dictionary<BrokerId, long> ReplicasOf(
        IEnumerable<KeyValuePair<ImmutableArray<BrokerId>, int>> placements)
    {
        Dictionary<BrokerId, long> bytes = [];
        foreach ((ImmutableArray<BrokerId> replicas, int partitions) in placements)
        {
            foreach (BrokerId broker in replicas)
                bytes[broker] = bytes.GetValueOrDefault(broker) + ((long)partitions * ReplicaBytes);
        }

        return bytes;
    }

    private static IEnumerable<(string Name, long Bytes)> MetadataOf(ClusterImage image) => image.Topics.Values
        .Select(topic => (topic.Name, OfTopic(topic.Name, topic.Configs) + (topic.Partitions.Count * EntryBytes)))
        .Concat(image.GroupConfigs.Select(group => (group.Key, OfGroup(group.Key, group.Value))));

    // An ACL is also in the authorizer's index. A credential includes a usual salt, so a new password adds nothing.
    private static IEnumerable<(string Name, long Bytes)> AccessOf(AccessRules access) =>
    [
        .. access.Acls.Select(acl =>
            (acl.Principal, (2 * EntryBytes) + SizeOf(acl.Principal) + SizeOf(acl.ResourceName) + SizeOf(acl.Host))),
        .. access.Quotas.Select(quota => quota.Entity).Select(entity => (
            $"{entity.User} {entity.ClientId} {entity.Ip}".Trim(),
            EntryBytes + SizeOf(entity.User) + SizeOf(entity.ClientId) + SizeOf(entity.Ip))),
        .. access.Credentials.Select(user =>
            (user.User, (2 * EntryBytes) + SizeOf(user.User) + Math.Max(EntryBytes, SizeOf(user.Salt)))),
    ];

    /// <summary>The change is charged to the largest of the owners that grow.</summary>
    private string? AdmitAccess(AccessRules before, AccessRules after)
    {
        (Dictionary<string, long> held, Dictionary<string, long> next) =
            (ByOwner(AccessOf(before)), ByOwner(AccessOf(after)));
        long used = held.Values.Sum();
        return next.Keys.Where(each => next[each] > held.GetValueOrDefault(each)).MaxBy(each => next[each]) is { } owner
            ? budgets.Access.AdmitMeasured(
                owner, next.Values.Sum() - used, isExisting: false, used, () => held.GetValueOrDefault(owner))
            : null;
    }

    private string? AdmitReplicas(ClusterImage image, string topic, IEnumerable<BrokerId> added)
    {
        string owner = FairShare.OwnerOf(topic);
        Dictionary<BrokerId, long> used = ReplicasOf(image.Totals.Placements);
        var held = new Lazy<Dictionary<BrokerId, long>>(
            () => ReplicasOf(image.Topics.Values.Where(each => FairShare.OwnerOf(each.Name) == owner)
                .SelectMany(each => each.Partitions, (_, partition) => KeyValuePair.Create(partition.Replicas, 1))));
        return added.CountBy(broker => broker)
            .Select(each => budgets.Replicas.AdmitMeasured(
                owner, (long)each.Value * ReplicaBytes, isExisting: false, used.GetValueOrDefault(each.Key),
                () => held.Value.GetValueOrDefault(each.Key)))
            .FirstOrDefault(refusal => refusal is not null);
    }
}
