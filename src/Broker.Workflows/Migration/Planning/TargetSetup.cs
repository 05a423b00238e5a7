using Broker.Client;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model;
using Broker.Protocol;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Configs;
using Broker.Workflows.Setup.Exchanges;
using Broker.Workflows.Setup.Files;
using Broker.Workflows.Setup.Kinds;
using Broker.Yaml;
using static Broker.Metadata.TopicConfigTable;

namespace Broker.Workflows.Migration.Planning;

/// <summary>The source's resources, as the target must have them to behave in the same way.</summary>
internal sealed class TargetSetup
{
    public const int SafeReplicas = 3;

    /// <summary>The configs that decide which records a topic accepts and keeps, with their broker defaults.</summary>
    public static readonly (string Key, string Default)[] Pinned =
    [
        (CleanupPolicy, "log.cleanup.policy"), (RetentionMs, "log.retention.ms"),
        (RetentionBytes, "log.retention.bytes"),
        (DeleteRetentionMs, "log.cleaner.delete.retention.ms"), (MaxMessageBytes, "message.max.bytes"),
        (MinCompactionLagMs, "log.cleaner.min.compaction.lag.ms"),
        (MaxCompactionLagMs, "log.cleaner.max.compaction.lag.ms"), (MessageTimestampType, "log.message.timestamp.type"),
        (MessageTimestampBeforeMaxMs, "log.message.timestamp.before.max.ms"),
        (MessageTimestampAfterMaxMs, "log.message.timestamp.after.max.ms"),
    ];

    private readonly ClusterPair _clusters;
    private Task<Resource>? _defaults;

    private TargetSetup(ClusterPair clusters) => _clusters = clusters;

    public OrderedDictionary<ResourceKind, List<Resource>> Sections { get; } = [];

    public Findings Findings { get; } = new();

    /// <summary>The ALLOWs that the target cannot have.</summary>
    public List<string> OmittedGrants { get; } = [];

    /// <summary>Notes on those of Kafka's own listings that the source does not support or has turned off.</summary>
    public List<string> Unlisted { get; } = [];

    /// <summary>Broker configs are left out, because they would replace the target's own.</summary>
    public static async Task<TargetSetup> ReadAsync(ClusterPair clusters, IEnumerable<ResourceKind> kinds)
    {
        TargetSetup setup = new(clusters);
        foreach (ResourceKind kind in kinds.Except([ResourceKinds.Cluster, ResourceKinds.Brokers]))
        {
            try
            {
                await setup.AddAsync(kind);
            }
            catch (RequestException e) when (ClusterState.IsUnavailable(e))
            {
                if (e.Code == ErrorCode.ClusterAuthorizationFailed)
                    setup.Findings.Problems.Add($"the source's {kind.Section} cannot be read: {e.Message}");
                else if (kind == ResourceKinds.Users || kind == ResourceKinds.Acls || kind == ResourceKinds.Quotas)
                    setup.Unlisted.Add($"the source does not list {kind.Section}, so none are copied: {e.Message}");
            }
        }

        return setup;
    }

    public static async Task<QueueDeclaration[]> DeclaredQueuesAsync(ClusterPair clusters) =>
    [
        .. from resource in await clusters.Source.ReadAsync(ResourceKinds.DeclaredQueues)
           where clusters.Selection.HasPrefix(ResourceKinds.DeclaredQueues.ScopeName(resource) ?? "")
           select DeclaredQueueKind.DeclarationOf(resource),
    ];

    public static bool AppliesToAny(Resource policy, QueueDeclaration[] queues) =>
        PolicyKind.DeclarationOf(policy) is var declared && queues.Any(each =>
            each.VirtualHost == declared.VirtualHost && PolicyRules.Select([declared], each) is not null);

    public static string? PrincipalOf(Resource acl) => acl["principal"];

    /// <summary>
    /// Withholds the ACLs that would grant more than in the source without a DENY that cannot be copied.
    /// </summary>
    public static IEnumerable<Resource> WithoutOrphanedGrants(Resource[] acls)
    {
        // Anyone may belong to a principal that is not a single user.
        Resource[] lost = [.. acls.Where(acl => acl.Denial is not null && IsDeny(acl))];
        return acls.Select(acl => acl.Denial is null && !IsDeny(acl) && Array.Find(lost, Limits(acl)) is { } deny
            ? acl with { Denial = $"it may be limited by '{deny.Name}', which cannot be copied" }
            : acl);

        static Predicate<Resource> Limits(Resource acl) => deny => TypeOf(deny) == TypeOf(acl)
            && (PrincipalOf(deny) == PrincipalOf(acl) || !IsOfOneUser(deny) || !IsOfOneUser(acl));

        static string? TypeOf(Resource acl) => acl.Values.Keys
            .FirstOrDefault(at => at is "topic"
                or "group" or "transactionalId" or "cluster" or "subject" or "exchange" or "vhost");

        static bool IsDeny(Resource acl) => acl["deny"] == "true";

        static bool IsOfOneUser(Resource acl) => PrincipalOf(acl)?.Split(':', 2) is ["User", not "*"];
    }

    public string ToYaml(Func<ResourceKind, Resource, Resource?> adapt) => YamlOutput.Of(SetupExport.DocumentOf(
        from section in Sections
        let kind = section.Key
        let resources = section.Value.Select(each => adapt(kind, each)?.Copy()).OfType<Resource>().ToArray()
        where resources.Length > 0
        select (kind, HasRecords(kind) ? resources : kind.ToEntries(resources).ToArray())));

    public static bool HasRecords(ResourceKind kind) => kind == ResourceKinds.Topics || kind == ResourceKinds.Queues;

    private async Task AddAsync(ResourceKind kind)
    {
        Resource[] found =
            [.. (await _clusters.Source.ReadAsync(kind)).OrderBy(each => each.Name, StringComparer.Ordinal)];
        List<Resource> section = [];
        QueueDeclaration[] queues = kind == ResourceKinds.Policies ? await DeclaredQueuesAsync(_clusters) : [];
        foreach (Resource resource in kind == ResourceKinds.Acls ? WithoutOrphanedGrants(found) : found)
        {
            if (!IsSelected(kind, resource) && !(queues is not [] && AppliesToAny(resource, queues)))
                continue;
            string label = kind.Label(resource.Name);
            Findings.Notes.AddRange(resource.Remarks.Select(remark => $"{label}: {remark}"));

            // A dead-letter topic is implicit, but needs an entry for its size limit to be lifted.
            bool isGrant = kind == ResourceKinds.Acls && resource["deny"] is null;
            if (resource.Denial is { } denial)
                (isGrant ? OmittedGrants : Findings.Problems).Add($"{label} is not copied: {denial}");
            else if (!resource.IsImplicit || kind == ResourceKinds.Topics)
                section.Add(HasRecords(kind) ? await AdaptAsync(resource, label) : resource);
        }

        Sections[kind] = section;
    }

    // Access rules are never split: a DENY on a wildcard or a role can limit an ALLOW on any prefix.
    private bool IsSelected(ResourceKind kind, Resource resource) => HasRecords(kind)
        ? _clusters.Selection.Includes(resource.Name)
        : kind == ResourceKinds.Acls || kind == ResourceKinds.Users || kind == ResourceKinds.Quotas
            || (kind == ResourceKinds.Groups && _clusters.Selection.Readers.Contains(resource.Name))
            || (kind == ResourceKinds.Protections && resource.Name is [.. var start, '*']
                && _clusters.Selection.Prefixes.Any(prefix => prefix.StartsWith(start, StringComparison.Ordinal)))
            || _clusters.Selection.HasPrefix(kind.ScopeName(resource) ?? "");

    private async Task<Resource> AdaptAsync(Resource original, string label)
    {
        Resource topic = SetupExport.WithoutOperational(original), defaults = await (_defaults ??= ReadDefaultsAsync());
        topic[OrderedPartitions.Config] = original[OrderedPartitions.Config];
        foreach (string key in original.Presets.Keys)
            topic[key] = original.Effective(key);
        foreach ((string key, string name) in Pinned)
        {
            string? value = original.Effective(key);
            if (value is not null && (value != Find(key)!.Default || value != defaults.Effective(name)))
                topic[key] = ConfigCatalog.Topic.Find(key)!.Type.Parse(value);
        }

        // Two replicas tolerate no failure here, because a write needs a majority.
        long before = original.Number(TopicKind.ReplicationFactor)!.Value;
        long factor = (await _clusters.Target.TopicsAsync()).GetValueOrDefault(topic.Name)?.Factors[^1]
            ?? Math.Min(Math.Max(before, SafeReplicas), (await _clusters.Target.BrokersAsync()).Length);
        topic[TopicKind.ReplicationFactor] = $"{factor}";
        if (factor < before)
            Findings.Notes.Add($"{label}: it gets {CountText.Of(factor, "replica")} instead of {before}");
        if (topic.Number(MinInSyncReplicas) > factor)
            topic[MinInSyncReplicas] = $"{factor}";
        return topic;
    }

    private async Task<Resource> ReadDefaultsAsync()
    {
        try
        {
            return (await _clusters.Target.ReadAsync(ResourceKinds.Cluster)).Single();
        }
        catch (RequestException e) when (ClusterState.IsUnavailable(e))
        {
            return new("");
        }
    }
}
