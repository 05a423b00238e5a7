using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;

namespace Broker.Server.Security;

/// <summary>A virtual host or a team, each of which stands for all names with its prefix.</summary>
internal sealed record NameOwner(string Name, bool IsHost)
{
    public string Prefix => IsHost ? TopologyNames.PrefixOf(Name) : Name;

    public static IEnumerable<NameOwner> AllOf(ClusterImage image) =>
        image.Topology.Hosts.Keys.Select(host => new NameOwner(host, IsHost: true))
            .Concat(image.Teams.Keys.Select(team => new NameOwner(team, IsHost: false)));

    public override string ToString() => $"{(IsHost ? "vhost" : "team")} '{Name}'";
}

/// <param name="Condition">Its kind in health. Null if it is usually intended, and shown only on creation.</param>
/// <param name="Causes">The ACLs and <see cref="NameOwner"/>s whose creation shows it.</param>
internal sealed record AccessWarning(string? Condition, string Text, object[] Causes);

/// <summary>Finds the ACLs that match nothing, and the prefixes that reach into another team's names. Pure.</summary>
internal static class AccessWarnings
{
    public const string Unmatched = "acl_wildcard";
    public const string Overlap = "prefix_overlap";

    /// <summary>Each character of a new prefix costs a string and a lookup. A larger change reads all ACLs.</summary>
    private const int MaxLookups = 2048;

    /// <summary>The types of the ACLs that can have a prefix, and the text before it in their stored names.</summary>
    private static readonly (AclResourceType Type, string Marker)[] Namespaces =
    [
        .. Enum.GetValues<AclResourceType>().Select(type => (type, "")),
        (AclResourceType.Topic, AclBinding.SubjectPrefix),
        (AclResourceType.Topic, AclBinding.ExchangePrefix),
    ];

    public static IEnumerable<AccessWarning> Find(IReadOnlyCollection<AclBinding> acls, NameOwner[] owners) =>
        FindUnmatched(acls).Concat(FindGrants(acls, owners)).Concat(FindNested(owners));

    /// <summary>
    /// Includes every warning that new ACLs and owners would cause. Only prefixes that start or extend theirs can
    /// overlap with them, so it reads no others.
    /// </summary>
    public static IEnumerable<AccessWarning> FindAround(ClusterImage image, AclBinding[] acls, NameOwner[] owners)
    {
        HashSet<string> prefixes =
            [.. acls.Select(PrefixOf).OfType<string>().Concat(owners.Select(owner => owner.Prefix)).Except([""])];
        if (prefixes.Count == 0)
            return FindUnmatched(acls.Distinct());

        AccessRules rules = image.Access;
        if (prefixes.Sum(prefix => (long)prefix.Length) > MaxLookups)
            return Find([.. rules.Acls.Union(acls)], [.. NameOwner.AllOf(image).Union(owners)]);

        HashSet<string> starts = [.. prefixes.SelectMany(StartsOf)];
        IEnumerable<AclBinding> related = Namespaces
            .SelectMany(at => starts.SelectMany(start => prefixes.Contains(start)
                ? rules.AclsStartingWith(at.Type, at.Marker + start)
                : rules.AclsNamed(at.Type, at.Marker + start)))
            .Where(acl => acl.PatternType == AclPatternType.Prefixed)
            .Concat(rules.AclsStartingWith(AclResourceType.Topic, AclBinding.VirtualHostPrefix)
                .Where(acl => PrefixOf(acl) is { } prefix && IsRelated(prefix)));
        return Find(
            [.. related.Union(acls).Order(rules.Acls.KeyComparer)],
            [.. NameOwner.AllOf(image).Where(owner => IsRelated(owner.Prefix)).Union(owners)]);

        bool IsRelated(string prefix) => starts.Contains(prefix)
            || StartsOf(prefix).TakeWhile(starts.Contains).Any(prefixes.Contains);

        static IEnumerable<string> StartsOf(string text) => Enumerable.Range(1, text.Length).Select(end => text[..end]);
    }

    /// <summary>An earlier release may have stored them.</summary>
    private static IEnumerable<AccessWarning> FindUnmatched(IEnumerable<AclBinding> acls) =>
        from acl in acls
        let reason = AclRules.WhyUnmatched(acl)
        where reason is not null
        select new AccessWarning(Unmatched, $"'{acl}': {reason}", [acl]);

    /// <summary>An ACL of the same principal on the longer prefix shows that the overlap is handled.</summary>
    private static IEnumerable<AccessWarning> FindGrants(IReadOnlyCollection<AclBinding> acls, NameOwner[] owners)
    {
        ILookup<string, AclBinding> byPrefix =
            acls.Where(acl => PrefixOf(acl) is not (null or "")).ToLookup(acl => PrefixOf(acl)!);
        ILookup<string, NameOwner> named = owners.ToLookup(owner => owner.Prefix);
        foreach (string inner in byPrefix.Select(each => each.Key).Union(named.Select(each => each.Key)))
        {
            AclBinding[] wider = [.. Outer(inner).SelectMany(outer => byPrefix[outer])];
            var handled = byPrefix[inner].Concat(wider.Where(acl => acl.Permission == AclPermission.Deny))
                .ToLookup(acl => acl.Principal);
            foreach (var grants in wider.Where(IsOpen).GroupBy(acl => (acl.Principal, Prefix: PrefixOf(acl)!)))
            {
                (string principal, string outer) = grants.Key;
                AclBinding[] others = [.. byPrefix[inner].Where(acl => Owns(acl) && acl.Principal != principal)];
                NameOwner? owner = named[inner].FirstOrDefault();
                if (owner is null && (others is [] || !grants.Any(Owns)))
                    continue;
                bool isOfTwoHosts = owner is { IsHost: true } && named[outer].Any(each => each.IsHost);
                yield return new(
                    others is not [] || isOfTwoHosts ? Overlap : null,
                    $"the ACL of {principal} on the prefix '{outer}' also covers "
                        + $"{owner?.ToString() ?? $"the prefix '{inner}' of {others[0].Principal}"}; "
                        + (isOfTwoHosts ? "replace it with an ACL on its vhost (--vhost), " : "")
                        + $"deny it the prefix '{inner}', or allow that prefix explicitly if you intend this",
                    [.. grants, .. others, .. named[inner]]);
            }

            bool EndsAtHost(AclBinding acl) => TypeOf(acl) == Resource.HostType
                && Outer(inner).Append(inner).Where(each => each.Length > PrefixOf(acl)!.Length).Any(each =>
                    named[each].Any(owner => owner.IsHost)
                    || byPrefix[each].Select(TypeOf).Contains(Resource.HostType));

            bool IsOpen(AclBinding acl) =>
                acl.Permission == AclPermission.Allow && !EndsAtHost(acl)
                && !handled[acl.Principal].Select(TypeOf).Any(type =>
                    type == TypeOf(acl) || type == Resource.HostType || TypeOf(acl) == Resource.HostType);
        }
    }

    /// <summary>Teams may be nested on purpose, but hardly in the middle of a word.</summary>
    private static IEnumerable<AccessWarning> FindNested(NameOwner[] owners)
    {
        ILookup<string, NameOwner> named = owners.ToLookup(owner => owner.Prefix);
        return
            from inner in owners
            from outer in Outer(inner.Prefix).SelectMany(prefix => named[prefix])
            let isAccidental = !IsSeparator(outer.Prefix[^1]) && !IsSeparator(inner.Prefix[outer.Prefix.Length])
            select new AccessWarning(
                isAccidental ? Overlap : null,
                $"the names of {inner} start with the prefix of {outer}, so " + (outer.IsHost
                    ? $"a prefixed ACL on '{outer.Prefix}' covers both; grant access with --vhost instead"
                    : "that team's limits count them too; end each team's prefix with a separator"),
                [inner, outer]);
    }

    /// <summary>The shorter prefixes, except one that lacks only the final separator, and so means the same.</summary>
    private static IEnumerable<string> Outer(string prefix) =>
        Enumerable.Range(1, Math.Max(0, prefix.Length - (prefix is [.., var last] && IsSeparator(last) ? 2 : 1)))
            .Select(length => prefix[..length]);

    private static bool IsSeparator(char character) => !char.IsLetterOrDigit(character);

    private static AclResourceType TypeOf(AclBinding acl) => AclIndex.WithEffectiveType(acl).ResourceType;

    private static bool Owns(AclBinding acl) =>
        acl is { Permission: AclPermission.Allow, Operation: AclOperation.All or AclOperation.Delete };

    private static string? PrefixOf(AclBinding acl) => AclIndex.WithEffectiveType(acl) switch
    {
        { ResourceType: Resource.HostType, ResourceName: var host } => TopologyNames.PrefixOf(host),
        { ResourceType: Resource.DeclaredType } => null,
        { PatternType: AclPatternType.Prefixed, ResourceName: var prefix } => prefix,
        _ => null,
    };
}
