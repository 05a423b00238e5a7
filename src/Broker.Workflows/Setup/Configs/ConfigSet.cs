using Broker.Metadata;
using Broker.Server.Configuration.Live;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.Configs;

/// <summary>The configs of one topic, group or broker, or the cluster-wide ones.</summary>
internal sealed class ConfigSet
{
    /// <summary>Those that are set on the resource itself. A secret is null.</summary>
    public Dictionary<string, string?> Own { get; } = [];

    /// <summary>What would apply without <see cref="Own"/>.</summary>
    public Dictionary<string, string> Inherited { get; } = [];

    /// <summary>Why the configs could not be read.</summary>
    public string? Denial { get; init; }

    public bool IsQueue => Own.GetValueOrDefault(QueueConfigs.IsQueue) == "true";

    /// <summary>Copies what a setup file can express, and lists the rest as omitted.</summary>
    public Resource AddTo(Resource resource, ConfigCatalog catalog)
    {
        foreach ((string name, string value) in Inherited)
            resource.Inherited[name] = value;
        foreach ((string name, string? text) in Own)
        {
            Field? field = catalog.Find(name);
            if (text is not null && field?.Type.Parse(text) is { } value)
            {
                resource.Values[name] = value;
                if (HasNoEffect(field, catalog))
                    resource.Remarks.Add($"config {name} is exported, but has no effect in Broker");
            }
            else if (!ConfigCatalog.IsOperational(name))
            {
                resource.Remarks.Add($"config {name} is not exported: " + (text is null ? "its value is secret"
                    : field is null ? "Broker has no such config, or cannot change it at runtime"
                    : $"it is '{text}', but must be {field.Type.Expected}"));
            }
        }

        return resource with { Denial = resource.Denial ?? Denial };
    }

    private static bool HasNoEffect(Field field, ConfigCatalog catalog) =>
        field.Description.StartsWith("No effect", StringComparison.Ordinal)
        || (catalog == ConfigCatalog.Dynamic && DynamicSettings.Find(field.Name) is { HasEffect: false });
}
