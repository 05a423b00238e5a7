using Broker.Metadata;
using Broker.Server.Controller;
using Broker.Server.Health;
using Broker.Server.Security;

namespace Broker.Server.Monitoring;

/// <summary>Reports the <see cref="AccessWarnings"/> in health, whichever tool has caused them. Thread-safe.</summary>
internal sealed class AccessMonitor(IClusterView cluster)
{
    private const int MaxNames = 5;

    private volatile Reading? _last;

    /// <summary>Only the metadata leader warns, so that each warning appears once.</summary>
    public void Register(HealthConditions health)
    {
        foreach (string kind in (string[])[AccessWarnings.Wildcard, AccessWarnings.Overlap])
            health.Add(kind, Severity.Warning, () => cluster.Controller == cluster.Self ? Describe(kind, false) : null);
    }

    /// <summary>The message of a warning, on any broker. Null if it does not hold, or for another kind.</summary>
    public string? Describe(string kind, bool withNames)
    {
        string[] all = kind is AccessWarnings.Wildcard or AccessWarnings.Overlap ? [.. Read()[kind]] : [];
        if (all is [])
            return null;
        string what = kind == AccessWarnings.Wildcard
            ? "ACL(s) use '*' where it is no wildcard"
            : "prefix(es) reach into the names of another team";
        return $"{all.Length} {what}{(withNames ? $": {string.Join(". Also, ", all.Take(MaxNames))}" : "")}";
    }

    private ILookup<string?, string> Read()
    {
        ClusterImage image = cluster.Image;
        (object, object, object) source = (image.Access.Acls, image.Topology.Hosts, image.Teams);
        if (_last is { } last && last.Source == source)
            return last.Warnings;
        ILookup<string?, string> found = AccessWarnings.Find(image.Access.Acls, [.. NameOwner.AllOf(image)])
            .DistinctBy(each => each.Text).ToLookup(each => each.Condition, each => each.Text);
        _last = new(source, found);
        return found;
    }

    private sealed record Reading((object, object, object) Source, ILookup<string?, string> Warnings);
}
