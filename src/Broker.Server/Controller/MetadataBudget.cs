using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model;
using Broker.Server.Budgets;

using static Broker.Metadata.ImageSizes;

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

    private readonly AccessSizes _access = new();

    /// <summary>Updates the usage of this broker. One caller at a time.</summary>
    public void Measure(ClusterImage image, BrokerId self)
    {
        budgets.Replicas.Add(null, ReplicaBytesOn(image, self) - budgets.Replicas.Used);
        budgets.Metadata.Add(null, BytesOf(image) - budgets.Metadata.Used);
        budgets.Access.Add(null, _access.TotalOf(image.Access) - budgets.Access.Used);
    }

    /// <summary>Returns the plan, or a refusal if it exceeds a budget. Internal topics are always admitted.</summary>
    public Plan Admit(ClusterImage image, Plan plan, TopicPurpose purpose = TopicPurpose.Ordinary)
    {
        string? caller = plan.Records.OfType<TopicCharged>().FirstOrDefault()?.Principal;
        bool isRestore = purpose == TopicPurpose.Restore;
        long policyBytes = 0;
        foreach (MetadataRecord record in plan.Records)
        {
            string? refusal = record switch
            {
                TopicCreated topic when !InternalTopics.IsInternal(topic.Name) => AdmitPartitions(
                    new(topic.Name, caller ?? (isRestore ? null : budgets.TopicPrincipals.Of(topic.Name))),
                    topic.Partitions,
                    OfTopic(topic.Name, topic.Configs)),
                PartitionsAdded added when image.FindTopic(added.Topic) is { } topic =>
                    AdmitPartitions(HolderOf(image, topic, caller), added.Partitions, 0),
                TopicConfigsChanged changed when image.FindTopic(changed.Topic) is { } topic => AdmitMetadata(
                    HolderOf(image, topic),
                    OfTopic(topic.Name, changed.Configs) - OfTopic(topic.Name, topic.Configs),
                    isExisting: true),
                GroupConfigsChanged { Group: var group } changed => AdmitMetadata(
                    HolderOfGroup(image, group),
                    OfGroup(group, changed.Configs) - OfGroup(group, image.ConfigsOfGroup(group)),
                    image.GroupConfigs.ContainsKey(group) || IsRestoring(group)),
                PolicyDeclaration policy => AdmitPolicy(policy),
                TopologyRecord and not DeclarationRemoved => AdmitMetadata(
                    HolderOf(record),
                    ExchangeTopology.SizeOf(record),
                    isExisting: record is QueueDeclaration { Kind.OwnsTopic: true }),
                AccessChanged changed => AdmitAccess(image.Access, image.Access.Apply(changed)),
                _ => null,
            };
            if (refusal is not null)
                return Plan.Refuse(RefusalReason.BudgetFull, refusal);
        }

        return plan;

        bool IsRestoring(string queue) =>
            image.FindTopic(queue) is { } topic && image.TopicRestores.ContainsKey(topic.Id);

        // One change can have thousands of policies, so they add up.
        string? AdmitPolicy(PolicyDeclaration policy)
        {
            PolicyDeclaration? old = image.Topology.FindPolicy(policy);
            policyBytes += ExchangeTopology.SizeOf(policy) - (old is null ? 0 : ExchangeTopology.SizeOf(old));
            return AdmitMetadata(HolderOf(policy), policyBytes, isExisting: old is not null);
        }

        string? AdmitPartitions(Holder topic, ImmutableArray<ImmutableArray<BrokerId>> partitions, long topicBytes) =>
            AdmitReplicas(image, topic, partitions.SelectMany(replicas => replicas), isRestore)
            ?? AdmitMetadata(topic, topicBytes + (partitions.Length * EntryBytes), isRestore);

        string? AdmitMetadata(Holder holder, long growth, bool isExisting) => growth <= 0
            ? null
            : holder.Admit(budgets.Metadata, growth, isExisting, BytesOf(image), MetadataOf(image));
    }

    private static long BytesOf(ClusterImage image) => image.Totals.Bytes + image.Topology.Bytes;

    private static Holder HolderOf(MetadataRecord declaration) => declaration switch
    {
        QueueDeclaration queue when TopologyNames.IsReserved(queue.Name) =>
            new(TopologyNames.PrefixOf(queue.VirtualHost) + TopologyNames.GeneratedPrefix, queue.Principal),
        QueueDeclaration queue => new(queue.Topic, queue.Principal),
        ExchangeDeclaration each => new(TopologyNames.PrefixOf(each.VirtualHost) + each.Name, each.Principal),
        BindingDeclaration each => new(TopologyNames.PrefixOf(each.VirtualHost) + each.Source, each.Principal),
        PolicyDeclaration each => new(TopologyNames.PrefixOf(each.VirtualHost) + each.Name, each.Principal),
        _ => new("vhosts", null),
    };

    // An iterator, so that the declarations are listed only at the limit.
    private static IEnumerable<(Holder Holder, long Bytes)> DeclarationsOf(ClusterImage image)
    {
        foreach (TopologyRecord record in image.Topology.ToRecords())
            yield return (HolderOf(record), ExchangeTopology.SizeOf(record));
    }

    private static Dictionary<string, long> ByOwner(IEnumerable<(string Name, long Bytes)> entries) => entries
        .AggregateBy(entry => FairShare.OwnerOf(entry.Name), 0L, (sum, entry) => sum + entry.Bytes).ToDictionary();

    private static long ReplicaBytesOn(ClusterImage image, BrokerId broker) =>
        (long)image.Totals.Placements.ReplicasOn(broker) * ReplicaBytes;

    private Holder HolderOf(ClusterImage image, TopicImage topic, string? caller = null) => new(
        topic.Name,
        caller ?? image.ChargedPrincipals.GetValueOrDefault(topic.Id) ?? budgets.TopicPrincipals.Of(topic.Name));

    private Holder HolderOfGroup(ClusterImage image, string group) => image.FindTopic(group) is { } queue
        ? HolderOf(image, queue)
        : new(group, budgets.GroupPrincipals.Of(group));

    private IEnumerable<(Holder Holder, long Bytes)> MetadataOf(ClusterImage image) => image.Topics.Values
        .Select(topic =>
            (HolderOf(image, topic), OfTopic(topic.Name, topic.Configs) + (topic.Partitions.Count * EntryBytes)))
        .Concat(DeclarationsOf(image))
        .Concat(image.GroupConfigs.Select(group => (HolderOfGroup(image, group.Key), OfGroup(group.Key, group.Value))));

    /// <summary>The change is charged to the largest of the owners that grow.</summary>
    private string? AdmitAccess(AccessRules before, AccessRules after)
    {
        Dictionary<string, long> growth = ByOwner(AccessSizes.Growth(before, after));
        Lazy<Dictionary<string, long>> held = new(() => ByOwner(AccessSizes.All(before)));
        string[] growing = [.. growth.Keys.Where(each => growth[each] > 0)];
        return (growing is [var only] ? only : growing.MaxBy(each => growth[each] + HeldBy(each))) is { } owner
            ? budgets.Access.AdmitMeasured(
                owner, growth.Values.Sum(), isExisting: false, _access.TotalOf(before), () => HeldBy(owner))
            : null;

        long HeldBy(string name) => held.Value.GetValueOrDefault(name);
    }

    private string? AdmitReplicas(ClusterImage image, Holder holder, IEnumerable<BrokerId> added, bool isExisting)
    {
        return added.CountBy(broker => broker)
            .Select(each => holder.Admit(
                budgets.Replicas, (long)each.Value * ReplicaBytes, isExisting, ReplicaBytesOn(image, each.Key),
                image.Topics.Values.Select(topic => (HolderOf(image, topic), BytesOn(each.Key, topic)))))
            .FirstOrDefault(refusal => refusal is not null);

        static long BytesOn(BrokerId broker, TopicImage topic) =>
            topic.Partitions.LongCount(partition => partition.Replicas.Contains(broker)) * ReplicaBytes;
    }

    /// <summary>A topic or group, and the principal that it counts against, if any.</summary>
    private sealed record Holder(string Name, string? Principal)
    {
        /// <param name="entries">Everything in the budget. Enumerated only at the limit.</param>
        public string? Admit(
            StateBudget budget, long growth, bool isExisting, long used,
            IEnumerable<(Holder Holder, long Bytes)> entries)
        {
            string owner = FairShare.OwnerOf(Name);
            return budget.AdmitMeasured(owner, growth, isExisting, used, Held, Principal);

            long Held()
            {
                // A topic that another user extends is charged to that user as a whole.
                Dictionary<string, long> held = ByOwner(
                    from entry in entries
                    where entry.Holder.Principal == Principal || entry.Holder.Name == Name
                        || (entry.Holder.Principal is null && FairShare.OwnerOf(entry.Holder.Name) == owner)
                    select (entry.Holder.Name, entry.Bytes));
                held.Remove(owner, out long own);
                return Principal is null
                    ? own
                    : FairShare.HeldByPrincipal(own + held.Values.Sum(), held.Values.DefaultIfEmpty().Max(), growth);
            }
        }
    }
}
