namespace Broker.Protocol.Admin.Access;

/// <param name="Prefixes">The names that it concerns; empty for all.</param>
internal sealed record VisibilityRequest(IReadOnlyList<string> Prefixes);

/// <summary>What the listings leave out for the caller.</summary>
/// <param name="Hidden">The kinds of which a resource with one of the prefixes may be hidden.</param>
/// <param name="Groups">The groups that have configs, and that the caller may describe.</param>
internal sealed record Visibility(ListedKinds Hidden, IReadOnlyList<string> Groups);

/// <summary>The kinds of resources whose listings are filtered by ACLs. The numbers are part of the protocol.</summary>
[Flags]
internal enum ListedKinds
{
    None = 0,

    /// <summary>Including those of queues.</summary>
    Topics = 1,
    Groups = 2,
    VirtualHosts = 4,
    Exchanges = 8,
    DeclaredQueues = 16,
    Bindings = 32,
    Policies = 64,
    Teams = 128,
    All = Topics | Groups | VirtualHosts | Exchanges | DeclaredQueues | Bindings | Policies | Teams,
}
