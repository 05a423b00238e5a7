using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;

namespace Broker.Server.Security;

/// <summary>
/// A set of ACLs arranged for evaluation, which costs one lookup per distinct prefix length, and one comparison
/// per address range of the caller. Only ranges make it allocate. Immutable.
/// </summary>
internal sealed class AclIndex
{
    public const string AllUsers = "User:*";

    private readonly Parts _parts;

    /// <summary>The ACLs of each virtual host by its prefix, or null without any such ACL.</summary>
    private readonly Dictionary<string, AclEntries>? _byHost;

    /// <param name="hosts">The prefixes of the virtual hosts that exist, by name.</param>
    public AclIndex(IReadOnlyCollection<AclBinding> acls, IReadOnlyDictionary<string, string>? hosts = null)
        : this(null, new([], [.. acls]), acls, hosts)
    {
    }

    /// <summary>Shares with the earlier index whatever the difference leaves unchanged.</summary>
    public AclIndex(
        AclIndex? earlier, Difference<AclBinding> difference, IReadOnlyCollection<AclBinding> acls,
        IReadOnlyDictionary<string, string>? hosts)
    {
        (Source, Hosts) = (acls, hosts);
        _parts = difference.Removed.Aggregate(earlier?._parts ?? Parts.None, (parts, acl) => parts.With(acl, -1));
        _parts = difference.Added.Aggregate(_parts, (parts, acl) => parts.With(acl, 1));
        if (earlier is not null && earlier._parts.OfHosts == _parts.OfHosts && earlier.Hosts == hosts)
        {
            _byHost = earlier._byHost;
        }
        else if (!_parts.OfHosts.IsEmpty)
        {
            _byHost = new(_parts.OfHosts, StringComparer.Ordinal);
            foreach (string prefix in (hosts?.Values ?? []).Append(""))
                _byHost.TryAdd(prefix, AclEntries.None);
        }
    }

    public IReadOnlyCollection<AclBinding> Source { get; }

    public IReadOnlyDictionary<string, string>? Hosts { get; }

    /// <summary>Whether its decisions depend on <see cref="Hosts"/>.</summary>
    public bool HasHostAcls => _byHost is not null;

    /// <summary>Whether its decisions depend on <see cref="Resource.Declared"/>.</summary>
    public bool HasDeclaredAcls => _parts.Declared.Count > 0;

    /// <summary>Identifies this index in caches without keeping it alive.</summary>
    public object Version { get; } = new();

    public static int Bit(AclOperation operation) => 1 << (int)operation;

    /// <summary>The allowed operations as bits. Null if no ACL of any principal matches the resource.</summary>
    /// <param name="principals">The caller's user and roles.</param>
    /// <param name="asPrefix">Evaluates the names that start with the resource's name, not the name itself.</param>
    public int? Evaluate(ReadOnlySpan<string> principals, string host, Resource resource, bool asPrefix = false)
    {
        int? allowed = Match(principals, host, resource, asPrefix).Result;
        return resource is { Type: AclResourceType.Topic, Name: ['_', '_', ..] } && !asPrefix
            && !MayReadContents(principals, host, resource.Name)
                ? allowed & ~Bit(AclOperation.Read)
                : allowed;
    }

    /// <summary>Whether a DENY applies, as opposed to a missing ALLOW.</summary>
    public bool Denies(ReadOnlySpan<string> principals, string host, Resource resource, AclOperation operation) =>
        (Match(principals, host, resource, asPrefix: false).Denied & Bit(operation)) != 0;

    /// <summary>Whether an ACL allows the operation on some resource of the type, and none overrides it.</summary>
    public bool AllowsAny(
        string[] principals, string host, AclResourceType type, AclOperation operation, string prefix = "") =>
        (_parts.ByType.TryGetValue(type, out AclPatterns? patterns)
            && principals.Append(AllUsers).SelectMany(patterns.Of).Any(acl =>
                (Evaluate(principals, host, new(type, acl.ResourceName), acl.PatternType == AclPatternType.Prefixed)
                    & Bit(operation)) > 0 && acl.ResourceName.StartsWith(prefix, StringComparison.Ordinal)))
        || (prefix == "" && _byHost is not null && _byHost.Keys.Any(each =>
            (Evaluate(principals, host, new(type, each), asPrefix: true) & Bit(operation)) > 0));

    /// <summary>Likewise for the declared queues or exchanges of one virtual host, or with null of any.</summary>
    public bool AllowsAnyDeclared(
        string[] principals, string host, AclResourceType type, AclOperation operation, string? vhost)
    {
        bool isQueue = type != Resource.ExchangeType;
        return vhost is not null
            ? AllowsIn(vhost)
            : _parts.Declared.Keys.Any(each => each.IsQueue == isQueue && AllowsIn(each.Host));

        bool AllowsIn(string name) => _parts.Declared.TryGetValue((isQueue, name), out AclPatterns? patterns)
            && principals.Append(AllUsers).SelectMany(patterns.Of).Any(acl =>
                (Evaluate(
                    principals, host,
                    new(type, TopologyNames.PrefixOf(name) + acl.ResourceName) { Declared = (name, acl.ResourceName) },
                    acl.PatternType == AclPatternType.Prefixed) & Bit(operation)) > 0);
    }

    /// <summary>Whether an ACL names the topic or its group, a prefix of them, or their other virtual host.</summary>
    public bool IsAssignedOutside(string vhost, string topic)
    {
        AclAccess access = default;
        _parts.ByType.GetValueOrDefault(AclResourceType.Topic)?.AddTo(ref access, [], "", topic, asPrefix: false);
        _parts.ByType.GetValueOrDefault(AclResourceType.Group)?.AddTo(ref access, [], "", topic, asPrefix: false);
        return access.IsMatched || (HostOf(Resource.Topic(topic)) is { } owner && owner != AclEntries.None
            && owner != HostOf(Resource.Topic(TopologyNames.PrefixOf(vhost))));
    }

    /// <summary>Whether every ACL matches both topics or neither.</summary>
    public bool MatchSamePatterns(string topic, string other)
    {
        if (HostOf(Resource.Topic(topic)) != HostOf(Resource.Topic(other)))
            return false;
        if (!_parts.ByType.TryGetValue(AclResourceType.Topic, out AclPatterns? patterns))
            return true;
        int common = topic.AsSpan().CommonPrefixLength(other);
        return !patterns.MatchesBeyond(topic, common) && !patterns.MatchesBeyond(other, common);
    }

    /// <summary>Whether an ACL matches the declared name of a queue. It never matches another topic.</summary>
    public bool HasDeclaredAclOn(Resource queue)
    {
        AclAccess access = default;
        if (queue.Declared is ({ } vhost, var name))
            _parts.Declared.GetValueOrDefault((true, vhost))?.AddTo(ref access, [], "", name, asPrefix: false);
        return access.IsMatched;
    }

    /// <summary>The roles of which a user is a stored member, each with its <c>Role:</c> prefix.</summary>
    public IEnumerable<string> RolesOf(string user) => _parts.ByType.GetValueOrDefault(AclResourceType.User) is { } all
        ? all.Of(user).Concat(all.Of(AllUsers)).Where(IsMembership).Select(acl => acl.ResourceName)
        : [];

    public static bool IsMembership(AclBinding acl) =>
        acl.ResourceType == AclResourceType.User && acl.ResourceName.StartsWith("Role:", StringComparison.Ordinal);

    /// <summary>A topic ACL that stands for something else gets its own type, which no topic pattern matches.</summary>
    public static AclBinding WithEffectiveType(AclBinding acl) =>
        Retype(acl, AclBinding.SubjectPrefix, Resource.SubjectType)
        ?? Retype(acl, AclBinding.ExchangePrefix, Resource.ExchangeType)
        ?? (acl.PatternType == AclPatternType.Literal
            ? Retype(acl, AclBinding.VirtualHostPrefix, Resource.HostType)
            : null)
        ?? (AmqpAclName.Of(acl) is null ? acl : acl with { ResourceType = Resource.DeclaredType });

    private static AclBinding? Retype(AclBinding acl, string prefix, AclResourceType type) =>
        acl.ResourceType == AclResourceType.Topic && acl.ResourceName.StartsWith(prefix, StringComparison.Ordinal)
            ? acl with { ResourceType = type, ResourceName = acl.ResourceName[prefix.Length..] }
            : null;

    /// <summary>
    /// An internal topic holds all schemas, groups or transactional ids. A wildcard or prefix opens it only to a caller
    /// from whom none of those is hidden. An ACL that names the topic always does.
    /// </summary>
    private bool MayReadContents(ReadOnlySpan<string> principals, string host, string topic)
    {
        if (!InternalTopics.IsInternal(topic))
            return true;
        string[] names = principals.ToArray();
        if (Grants(AclResourceType.Topic, topic, AclOperation.Read))
            return true;
        return !names.Append(AllUsers).Any(_parts.Restricted.ContainsKey) && topic switch
        {
            InternalTopics.Schemas => Grants(Resource.SubjectType, AclBinding.Wildcard, AclOperation.Read),
            InternalTopics.ConsumerOffsets => Grants(AclResourceType.Group, AclBinding.Wildcard, AclOperation.Describe),
            _ => Grants(AclResourceType.TransactionalId, AclBinding.Wildcard, AclOperation.Describe),
        };

        bool Grants(AclResourceType type, string name, AclOperation operation)
        {
            AclAccess access = default;
            _parts.ByType.GetValueOrDefault(type)?.Literal.GetValueOrDefault(name)?.AddTo(ref access, names, host);
            return (access.Allowed & Bit(operation)) != 0;
        }
    }

    private AclAccess Match(ReadOnlySpan<string> principals, string host, Resource resource, bool asPrefix)
    {
        AclAccess access = default;
        if (resource.Declared is ({ } vhost, var name)
            && _parts.Declared.TryGetValue((resource.Type != Resource.ExchangeType, vhost), out AclPatterns? declared))
        {
            declared.AddTo(ref access, principals, host, name, asPrefix);

            // Declaring a queue sets its group's configs, and deleting it removes them.
            if (resource.Type == AclResourceType.Group
                && (access.Result & (Bit(AclOperation.Create) | Bit(AclOperation.Delete))) > 0)
            {
                access.Allowed |= Bit(AclOperation.AlterConfigs) | Bit(AclOperation.DescribeConfigs);
            }
        }

        if (HostOf(resource) is { } ofHost && ofHost != AclEntries.None)
            ofHost.AddTo(ref access, principals, host);
        if (!_parts.ByType.TryGetValue(resource.Type, out AclPatterns? patterns))
            return access;

        patterns.Literal.GetValueOrDefault(AclBinding.Wildcard)?.AddTo(ref access, principals, host);
        patterns.AddTo(ref access, principals, host, resource.Name, asPrefix);
        return access;
    }

    /// <summary>A name belongs to the virtual host with the longest prefix, which is "" or ends in a dot.</summary>
    private AclEntries? HostOf(Resource resource)
    {
        if (_byHost is null || resource.Type is not (AclResourceType.Topic or AclResourceType.Group
            or AclResourceType.TransactionalId or Resource.ExchangeType))
        {
            return null;
        }

        var byPrefix = _byHost.GetAlternateLookup<ReadOnlySpan<char>>();
        for (ReadOnlySpan<char> rest = resource.Name.AsSpan(0, Math.Min(resource.Name.Length, byte.MaxValue)); ;)
        {
            rest = rest[..(rest.LastIndexOf('.') + 1)];
            if (byPrefix.TryGetValue(rest, out AclEntries? entries))
                return entries;
            rest = rest[..^1];
        }
    }

    /// <param name="Declared">The ACLs on the declared queues, or the exchanges, of each virtual host.</param>
    /// <param name="OfHosts">By the prefix of the virtual host.</param>
    /// <param name="Restricted">The principals from which a DENY hides something, with the number of those.</param>
    private sealed record Parts(
        ImmutableDictionary<AclResourceType, AclPatterns> ByType,
        ImmutableDictionary<(bool IsQueue, string Host), AclPatterns> Declared,
        ImmutableDictionary<string, AclEntries> OfHosts,
        ImmutableDictionary<string, int> Restricted)
    {
        public static readonly Parts None = new([], [], [], []);

        /// <param name="sign">1 adds the ACL, and -1 removes it.</param>
        public Parts With(AclBinding stored, int sign)
        {
            bool hides = stored is { Permission: AclPermission.Deny, ResourceType: not AclResourceType.Cluster }
                && stored.Operation is AclOperation.All or AclOperation.Read or AclOperation.Describe;
            Parts next = hides ? this with { Restricted = Restricted.Counted(stored.Principal, sign) } : this;
            AclBinding acl = WithEffectiveType(stored);
            if (acl.ResourceType == Resource.HostType)
            {
                string prefix = TopologyNames.PrefixOf(acl.ResourceName);
                return next with { OfHosts = OfHosts.Updated(prefix, AclEntries.None, each => each.With(acl, sign)) };
            }

            if (acl.ResourceType != Resource.DeclaredType)
                return next with { ByType = ByType.Updated(acl.ResourceType, AclPatterns.None, Change) };
            AmqpAclName name = AmqpAclName.Parse(acl.ResourceName)!.Value;
            acl = acl with { ResourceName = name.Name };
            return next with { Declared = Declared.Updated((name.IsQueue, name.Host), AclPatterns.None, Change) };

            AclPatterns Change(AclPatterns patterns) => patterns.With(acl, sign);
        }
    }
}
