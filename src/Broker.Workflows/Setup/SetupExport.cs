using System.Text.Json.Nodes;
using Broker.Client;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Admin.Access;
using Broker.Workflows.Setup.Configs;
using Broker.Workflows.Setup.Exporting;
using Broker.Workflows.Setup.Files;
using Broker.Workflows.Setup.Kinds;

namespace Broker.Workflows.Setup;

/// <summary>A cluster's resources as a setup file. Equal clusters give equal files.</summary>
internal sealed class SetupExport(SetupScope scope)
{
    private readonly List<(ResourceKind Kind, Resource[] Entries)> _sections = [];
    private readonly Dictionary<ResourceKind, ILookup<bool, Resource>> _isInScope = [];
    private string[] _pruned = scope.Prefixes;

    /// <summary>What the file does not carry over.</summary>
    public List<string> Notes { get; } = [];

    public static async Task<SetupExport> ReadAsync(BrokerClient client, SetupScope scope, CancellationToken token)
    {
        SetupExport export = new(scope);
        Visibility? visibility = await ExportVisibility.DescribeAsync(client, scope, token);
        ClusterState cluster = new(client, null, token) { ConfiguredGroups = visibility?.Groups };

        // A cluster that cannot be described at all must not look like an empty one.
        await cluster.BrokersAsync();
        foreach (ResourceKind kind in scope.Kinds)
        {
            try
            {
                var found = (await cluster.ReadAsync(kind)).ToLookup(each => scope.Includes(kind.ScopeName(each)));
                if (visibility is null && kind == ResourceKinds.Topics)
                    Array.ForEach([.. found[true]], WriteInheritedRetention);
                else if (kind == ResourceKinds.Topics && !export._isInScope.ContainsKey(ResourceKinds.Cluster))
                    Array.ForEach([.. found[true]], WriteLongerRetention);
                export.Add(kind, (export._isInScope[kind] = found)[true]);
            }
            catch (RequestException e) when (ClusterState.IsUnavailable(e) && scope.Only is [])
            {
                string reason = e.Code switch
                {
                    ErrorCode.UnsupportedVersion => "this cluster does not support it",
                    ErrorCode.SecurityDisabled => "this cluster has no authorizer",
                    _ => "it needs Describe and DescribeConfigs on the cluster",
                };
                if (!kind.IsOptional)
                    export.Notes.Add($"section '{kind.Section}' is not exported: {reason}");
            }
        }

        export.LimitPruning(await ExportVisibility.FindPartialAsync(cluster, scope, visibility));
        export.NoteRelated();
        export.Notes.AddRange(cluster.Gaps);
        return export;
    }

    public JsonObject ToDocument() => DocumentOf(_sections, _pruned);

    /// <param name="prefixes">They come first, so that a truncated file still has them.</param>
    public static JsonObject DocumentOf(
        IEnumerable<(ResourceKind Kind, Resource[] Entries)> sections, string[]? prefixes = null)
    {
        JsonObject document = new() { ["version"] = SetupFile.Version };
        if (prefixes is [_, ..])
            document.Add(FileRules.PrefixesKey, prefixes.ToJson());
        foreach ((ResourceKind kind, Resource[] entries) in sections)
        {
            document.Add(
                kind.Section,
                kind.IsSingle ? Write(kind, entries[0]) : entries.Select(entry => Write(kind, entry)).ToJson());
        }

        return document;
    }

    /// <summary>
    /// Apache Kafka's static settings are no part of an export. A topic that inherits its retention from them gets that
    /// value as its own config, or it would keep less in a cluster with the default settings.
    /// </summary>
    public static void WriteInheritedRetention(Resource topic)
    {
        foreach ((string key, string value) in topic.Inherited)
        {
            if (TopicConfigTable.Find(key) is { CanDiscard: true } config && value != config.Default)
                topic[key] ??= ConfigCatalog.Topic.Find(key)?.Type.Parse(value);
        }
    }

    /// <summary>For a file without the cluster's configs: what a topic inherits, if a default keeps less.</summary>
    private static void WriteLongerRetention(Resource topic)
    {
        foreach (TopicConfigDefinition config in TopicConfigTable.All.Where(each => topic[each.Name] is null))
        {
            string key = config.Name;
            string? Reset(string other) => other == key ? config.Default : topic.Effective(other);
            if (KafkaReview.LossOf(key, topic.Effective, Reset) is not null)
                topic[key] = topic.Effective(key);
        }
    }

    public static Resource WithoutOperational(Resource resource)
    {
        Resource copy = resource.Copy();
        foreach (string key in resource.Values.Keys.Where(ConfigCatalog.IsOperational))
            copy[key] = null;
        return copy;
    }

    private static JsonObject Write(ResourceKind kind, Resource entry)
    {
        JsonObject fields = [], configs = [];
        foreach (Field field in kind.Fields.Where(each => entry[each.Key] is not null))
            fields.Add(field.Name, field.Type.Write(entry[field.Key]!));
        foreach (string key in entry.Values.Keys.Except(kind.Fields.Select(each => each.Key)))
            configs.Add(key, FieldType.Typed(entry[key]!));
        if (configs.Count > 0)
            fields.Add(EntryReader.Configs, configs);
        return fields;
    }

    /// <summary>A missing section prunes nothing, so the others still prune if the partial ones are empty.</summary>
    private void LimitPruning(HashSet<ResourceKind> partial)
    {
        partial.UnionWith(_isInScope.Keys.Where(kind =>
            ExportVisibility.DependsOnUser(kind) && _isInScope[kind][true].Any(each => each.Denial is not null)));
        var affected = _sections.FindAll(section => partial.Contains(section.Kind));
        if (affected is [])
            return;
        string cause = $"this user may not see all {string.Join(", ", affected.Select(each => each.Kind.Section))}";
        if (affected.Count < _sections.Count && affected.TrueForAll(section => section.Entries is []))
        {
            _sections.RemoveAll(section => partial.Contains(section.Kind));
            Notes.Add($"{cause}, so the file has no such section");
            return;
        }

        _pruned = [FileRules.PartialExport];
        Notes.Add($"{cause}, so --prune deletes nothing with this file. To prune, export as a user who sees "
            + "everything, or with a --prefix in which this user does");
    }

    /// <summary>Names the users of the exported ACLs and their roles, if the file lacks them or their quotas.</summary>
    private void NoteRelated()
    {
        Resource[] acls = [.. Found(ResourceKinds.Acls, isInScope: true)];
        HashSet<string?> principals = [.. acls.Select(acl => acl["principal"])];
        Resource[] members = [.. Found(ResourceKinds.Acls, isInScope: false)
            .Where(acl => acl["role"] is { } role && principals.Contains($"Role:{role}"))];
        HashSet<string> users = [.. acls.Concat(members).Select(AclKind.UserOf).OfType<string>()];
        Notes.AddRange(
            from related in (IEnumerable<(ResourceKind Kind, Resource Resource)>)
            [
                .. members.Select(acl => (ResourceKinds.Acls, acl)),
                .. from user in Found(ResourceKinds.Users, isInScope: false)
                   where users.Contains(user.Name)
                   select (ResourceKinds.Users, user),
                .. from quota in Found(ResourceKinds.Quotas, isInScope: false)
                   where users.Contains(quota["user"] ?? "")
                   select (ResourceKinds.Quotas, quota),
            ]
            select $"{related.Kind.Label(related.Resource.Name)} is not exported: it is related to the exported ACLs, "
                + "but its name is outside the prefix");

        IEnumerable<Resource> Found(ResourceKind kind, bool isInScope) =>
            _isInScope.GetValueOrDefault(kind)?[isInScope].OrderBy(each => each.Name, StringComparer.Ordinal).ToArray()
            ?? [];
    }

    private void Add(ResourceKind kind, IEnumerable<Resource> resources)
    {
        List<Resource> exported = [];
        foreach (Resource resource in resources.OrderBy(each => each.Name, StringComparer.Ordinal))
        {
            Notes.AddRange(resource.Remarks.Select(remark => $"{kind.Label(resource.Name)}: {remark}"));
            if (resource.Denial is { } denial)
                Notes.Add($"{kind.Label(resource.Name)} is not exported: {denial}");
            else if (!resource.IsImplicit)
                exported.Add(WithoutOperational(resource));
        }

        if (exported.Count > 0 || !kind.IsOptional || scope.Only is not [])
            _sections.Add((kind, [.. kind.ToEntries([.. exported])]));
    }
}
