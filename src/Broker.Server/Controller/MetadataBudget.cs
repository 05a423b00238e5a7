using Broker.Metadata;
using Broker.Model;
using Broker.Server.Budgets;
using static Broker.Server.Budgets.StateBudget;

namespace Broker.Server.Controller;

/// <summary>
/// Estimates the memory of the metadata image and of the replicas that it places. The metadata leader applies its own
/// limits to every broker.
/// </summary>
internal sealed class MetadataBudget(StateBudgets budgets)
{
    private const int ReplicaBytes = 16 << 10;
    private const int EntryBytes = 256;
    private const int ConfigBytes = 96;

    /// <summary>Includes a few configs, so that retention can be changed while the budget is full.</summary>
    private const int MinTopicBytes = 1536;

    /// <summary>Updates the usage of this broker. One caller at a time.</summary>
    public void Measure(ClusterImage image, BrokerId self)
    {
        budgets.Replicas.Add(ReplicasOf(image).GetValueOrDefault(self) - budgets.Replicas.Used);
        budgets.Metadata.Add(MetadataOf(image) - budgets.Metadata.Used);
        budgets.Access.Add(AccessOf(image.Access) - budgets.Access.Used);
    }

    /// <summary>Returns the plan, or a refusal if it exceeds a budget. Internal topics are always admitted.</summary>
    public Plan Admit(ClusterImage image, Plan plan)
    {
        foreach (MetadataRecord record in plan.Records)
        {
            string? refusal = record switch
            {
                TopicCreated topic when !InternalTopics.IsInternal(topic.Name) =>
                    AdmitReplicas(image, topic.Partitions.SelectMany(replicas => replicas)) ?? AdmitMetadata(
                        TopicOf(topic.Name, topic.Configs) + (topic.Partitions.Length * EntryBytes), false),
                PartitionsAdded added => AdmitReplicas(image, added.Partitions.SelectMany(replicas => replicas))
                    ?? AdmitMetadata(added.Partitions.Length * EntryBytes, false),
                TopicConfigsChanged changed when image.FindTopic(changed.Topic) is { } topic =>
                    AdmitMetadata(TopicOf(topic.Name, changed.Configs) - TopicOf(topic.Name, topic.Configs), true),
                GroupConfigsChanged { Group: var group } changed => AdmitMetadata(
                    GroupOf(group, changed.Configs) - GroupOf(group, image.ConfigsOfGroup(group)),
                    image.GroupConfigs.ContainsKey(group)),
                AccessChanged changed when AccessOf(image.Access) is var used =>
                    budgets.Access.Admit(AccessOf(image.Access.Apply(changed)) - used, false, used: used),
                _ => null,
            };
            if (refusal is not null)
                return Plan.Refuse(RefusalReason.BudgetFull, refusal);
        }

        return plan;

        string? AdmitMetadata(long growth, bool isExisting) =>
            growth > 0 ? budgets.Metadata.Admit(growth, isExisting, used: MetadataOf(image)) : null;
    }

    private static Dictionary<BrokerId, long> ReplicasOf(ClusterImage image)
    {
        Dictionary<BrokerId, long> bytes = [];
        foreach ((_, TopicImage topic) in image.Topics)
        {
            for (int index = 0; index < topic.Partitions.Count; index++)
            {
                foreach (BrokerId broker in topic.Partitions[index].Replicas)
                    bytes[broker] = bytes.GetValueOrDefault(broker) + ReplicaBytes;
            }
        }

        return bytes;
    }

    private static long MetadataOf(ClusterImage image) =>
        image.Topics.Values.Sum(topic => TopicOf(topic.Name, topic.Configs) + (topic.Partitions.Count * EntryBytes))
        + image.GroupConfigs.Sum(group => GroupOf(group.Key, group.Value));

    private static long TopicOf(string name, IReadOnlyDictionary<string, string> configs) =>
        Math.Max(MinTopicBytes, (2 * EntryBytes) + SizeOf(name) + ConfigsOf(configs));

    private static long GroupOf(string id, IReadOnlyDictionary<string, string> configs) =>
        configs.Count == 0 ? 0 : EntryBytes + SizeOf(id) + ConfigsOf(configs);

    private static long ConfigsOf(IReadOnlyDictionary<string, string> configs) =>
        configs.Count == 0 ? 0 : configs.Sum(config => ConfigBytes + SizeOf(config.Key) + SizeOf(config.Value));

    // An ACL is also in the authorizer's index. A credential includes a usual salt, so a new password adds nothing.
    private static long AccessOf(AccessRules access) =>
        access.Acls.Sum(acl => (2 * EntryBytes) + SizeOf(acl.Principal) + SizeOf(acl.ResourceName) + SizeOf(acl.Host))
        + access.Quotas.Sum(quota =>
            EntryBytes + SizeOf(quota.Entity.User) + SizeOf(quota.Entity.ClientId) + SizeOf(quota.Entity.Ip))
        + access.Credentials.Sum(user =>
            (2 * EntryBytes) + SizeOf(user.User) + Math.Max(EntryBytes, SizeOf(user.Salt)));

    private string? AdmitReplicas(ClusterImage image, IEnumerable<BrokerId> added)
    {
        Dictionary<BrokerId, long> used = ReplicasOf(image);
        return added.CountBy(broker => broker)
            .Select(each => budgets.Replicas.Admit(
                (long)each.Value * ReplicaBytes, isExisting: false, used: used.GetValueOrDefault(each.Key)))
            .FirstOrDefault(refusal => refusal is not null);
    }
}
