namespace Broker.Workflows.Setup;

/// <summary>The part of a cluster and of a file that a run looks at. An empty list selects everything.</summary>
internal sealed record SetupScope(string[] Prefixes, ResourceKind[] Only)
{
    public static readonly SetupScope Everything = new([], []);

    public IEnumerable<ResourceKind> Kinds => ResourceKinds.All
        .Where(kind => (Only is [] || Only.Contains(kind)) && (Prefixes is [] || !kind.IsClusterWide));

    public bool Includes(string? name) =>
        Prefixes is [] || Prefixes.Any(prefix => name?.StartsWith(prefix, StringComparison.Ordinal) == true);
}
