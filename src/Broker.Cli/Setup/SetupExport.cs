using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Cli.Setup.Configs;
using Broker.Cli.Setup.Files;
using Broker.Client;
using Broker.Protocol;

namespace Broker.Cli.Setup;

/// <summary>A cluster's resources as a setup file. Equal clusters give equal files.</summary>
internal sealed class SetupExport
{
    private readonly List<(ResourceKind Kind, Resource[] Entries)> _sections = [];

    /// <summary>What the file does not carry over.</summary>
    public List<string> Notes { get; } = [];

    public static async Task<SetupExport> ReadAsync(BrokerClient client, SetupScope scope, CancellationToken token)
    {
        SetupExport export = new();
        ClusterState cluster = new(client, null, token);

        // A cluster that cannot be described at all must not look like an empty one.
        await cluster.BrokersAsync();
        foreach (ResourceKind kind in scope.Kinds)
        {
            try
            {
                export.Add(kind, (await cluster.ReadAsync(kind)).Where(each => scope.Includes(kind.ScopeName(each))));
            }
            catch (RequestException e) when (ClusterState.IsUnavailable(e) && scope.Only is [])
            {
                string reason = e.Code switch
                {
                    ErrorCode.UnsupportedVersion => "this cluster does not support it",
                    ErrorCode.SecurityDisabled => "this cluster has no authorizer",
                    _ => "it needs Describe and DescribeConfigs on the cluster",
                };
                export.Notes.Add($"section '{kind.Section}' is not exported: {reason}");
            }
        }

        export.Notes.AddRange(cluster.Gaps);
        return export;
    }

    public JsonObject ToDocument() => DocumentOf(_sections);

    public static JsonObject DocumentOf(IEnumerable<(ResourceKind Kind, Resource[] Entries)> sections)
    {
        JsonObject document = new() { ["version"] = SetupFile.Version };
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

        _sections.Add((kind, [.. kind.ToEntries([.. exported])]));
    }
}
