using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Cli.Setup.Configs;
using Broker.Cli.Setup.Files;
using Broker.Cli.Setup.Kinds;
using Broker.Client;
using Broker.Protocol;

namespace Broker.Cli.Setup;

/// <summary>A cluster's resources as a setup file. Equal clusters give equal files.</summary>
internal sealed class SetupExport(SetupScope scope)
{
    private readonly List<(ResourceKind Kind, Resource[] Entries)> _sections = [];
    private readonly Dictionary<ResourceKind, ILookup<bool, Resource>> _isInScope = [];

    /// <summary>What the file does not carry over.</summary>
    public List<string> Notes { get; } = [];

    public static async Task<SetupExport> ReadAsync(BrokerClient client, SetupScope scope, CancellationToken token)
    {
        SetupExport export = new(scope);
        ClusterState cluster = new(client, null, token);

        // A cluster that cannot be described at all must not look like an empty one.
        await cluster.BrokersAsync();
        foreach (ResourceKind kind in scope.Kinds)
        {
            try
            {
                var found = (await cluster.ReadAsync(kind)).ToLookup(each => scope.Includes(kind.ScopeName(each)));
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

        export.NoteRelated();
        export.Notes.AddRange(cluster.Gaps);
        return export;
    }

    public JsonObject ToDocument() => DocumentOf(_sections, scope.Prefixes);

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
