using Broker.Model.Acls;

namespace Broker.Server.Budgets;

/// <summary>
/// Attributes names of one resource type to the principal that a prefixed ACL lets create state under them. All brokers
/// reach the same result, so nothing has to be stored with the state (docs/design/access-control.md). Thread-safe.
/// </summary>
internal sealed class PrefixPrincipals(IEnumerable<AclBinding> acls, AclResourceType type)
{
    private readonly Lazy<(Dictionary<string, string> ByPrefix, int[] Lengths)> _index = new(() => Build(acls, type));

    /// <summary>Whether the ACL lets one principal create state under a prefix. No other affects the result.</summary>
    public static bool Attributes(AclBinding acl, AclResourceType type) =>
        acl is { PatternType: AclPatternType.Prefixed, Permission: AclPermission.Allow, Principal: not "User:*" }
        && acl.ResourceType == type
        && (acl.Operation is AclOperation.All or AclOperation.Create
            || acl.Operation == (type == AclResourceType.Group ? AclOperation.Read : AclOperation.Write));

    /// <summary>The principal of the longest matching prefix, or null. A shared prefix stands for itself.</summary>
    public string? Of(string name)
    {
        (Dictionary<string, string> byPrefix, int[] lengths) = _index.Value;
        var lookup = byPrefix.GetAlternateLookup<ReadOnlySpan<char>>();
        foreach (int length in lengths)
        {
            if (length <= name.Length && lookup.TryGetValue(name.AsSpan(0, length), out string? principal))
                return principal;
        }

        return null;
    }

    private static (Dictionary<string, string>, int[]) Build(IEnumerable<AclBinding> acls, AclResourceType type)
    {
        var grants =
            from acl in acls
            where Attributes(acl, type)
            group acl.ResourceName by acl.Principal;

        // A user with access to many prefixes, such as a deployment tool, must not merge their teams.
        Dictionary<string, HashSet<string>> granted = grants.ToDictionary(each => each.Key, each => each.ToHashSet());
        Dictionary<string, string> byPrefix = new(StringComparer.Ordinal);
        foreach ((string principal, HashSet<string> prefixes) in
            granted.OrderBy(each => each.Value.Count).ThenBy(each => each.Key, StringComparer.Ordinal))
        {
            foreach (var alike in prefixes.ToLookup(prefix => byPrefix.GetValueOrDefault(prefix, principal)))
            {
                // Through a prefix that teams share, such as temp-queue., one could otherwise use up another's share.
                bool isShared = !granted.TryGetValue(alike.Key, out var own) || !prefixes.IsSupersetOf(own);
                foreach (string prefix in alike)
                    byPrefix[prefix] = isShared ? $"the prefix '{prefix}'" : alike.Key;
            }
        }

        return (byPrefix, [.. byPrefix.Keys.Select(prefix => prefix.Length).Distinct().OrderDescending()]);
    }
}
