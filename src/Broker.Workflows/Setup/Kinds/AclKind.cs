using Broker.Client.Access;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Protecting;
using Broker.Workflows.Setup.Files;
using AclRules = Broker.Server.Security.AclRules;

namespace Broker.Workflows.Setup.Kinds;

/// <summary>ACLs and role memberships. An entry stands for one resource per operation.</summary>
internal sealed class AclKind() : ResourceKind("acls", "ACL")
{
    private const string Principal = "principal";
    private const string Operations = "operations";
    private const string Prefixed = "prefixed";
    private const string Deny = "deny";
    private const string Host = "host";
    private const string Cluster = "cluster";
    private const string Role = "role";
    private const string VirtualHost = "vhost";

    /// <summary>The fields that name a resource. A longer prefix comes before a shorter one of the same type.</summary>
    private static readonly (string Key, AclResourceType Type, string Prefix, string Description)[] Targets =
    [
        ("subject", AclResourceType.Topic, AclBinding.SubjectPrefix, "A schema registry subject, or *."),
        ("exchange", AclResourceType.Topic, AclBinding.ExchangePrefix, "An exchange with its vhost's prefix, or *."),
        (VirtualHost, AclResourceType.Topic, AclBinding.VirtualHostPrefix, "Everything in exactly one virtual host."),
        ("topic", AclResourceType.Topic, "", "A topic or queue, or *."),
        ("group", AclResourceType.Group, "", "A group, or *."),
        ("transactionalId", AclResourceType.TransactionalId, "", "A transactional id, or *."),
        (Role, AclResourceType.User, "Role:", "A role that the user is a member of."),
    ];

    private static readonly FieldType PrincipalName = new(
        "User:NAME, Role:NAME or User:*",
        text => text.Length is > 0 and <= 1024 ? text : null,
        """{"type":"string","pattern":"^(User|Role):.+"}""");

    private static readonly FieldType OperationNames = FieldType.ListOf(
        FieldType.Choice([.. Enum.GetNames<AclOperation>().Where(name => name != nameof(AclOperation.Any))]));

    public override Field[] Fields { get; } =
    [
        new(Principal, PrincipalName, "Whom the entry applies to.", FieldRole.Name),
        .. Targets.Select(each =>
            new Field(each.Key, FieldType.Text(1024 - each.Prefix.Length), each.Description, FieldRole.Qualifier)),
        new(Cluster, FieldType.Flag, "Whether the entry applies to the cluster.", FieldRole.Qualifier),
        new(Prefixed, FieldType.Flag, "Whether the names are prefixes.", FieldRole.Qualifier),
        new(Operations, OperationNames, "The operations to allow or deny.", FieldRole.Qualifier),
        new(Deny, FieldType.Flag, "Whether to deny instead of allow.", FieldRole.Qualifier),
        new(Host, FieldType.AddressOrRange, "Only for clients at this IP address or range.", FieldRole.Qualifier),
    ];

    // The broker authorizes a request once, and orders its ACLs so that a partial change grants nothing extra.
    public override int BatchSize => int.MaxValue;

    /// <summary>The name of the user whom an ACL or role membership is for; null for a role or all users.</summary>
    public static string? UserOf(Resource acl) => acl[Principal]?.Split(':', 2) is ["User", not "*" and var user]
        ? user
        : null;

    public override string? ScopeName(Resource resource) => resource[VirtualHost] is { } host
        ? TopologyNames.PrefixOf(host)
        : AmqpAclName.Parse(resource["topic"] ?? "") is { } declared
            ? TopologyNames.PrefixOf(declared.Host) + declared.Name
        : Targets.Select(target => resource[target.Key]).FirstOrDefault(name => name is not null);

    public override IEnumerable<Resource> Declare(Resource entry, Problems problems)
    {
        if (MistakeOf(entry) is not { } mistake)
            return BindingsOf(entry).Select(acl => Describe(acl) with { Line = entry.Line });
        problems.Add(entry.Line, mistake);
        return [];
    }

    public override IEnumerable<Resource> ToEntries(Resource[] resources)
    {
        foreach (var alike in resources.Select(BindingOf).GroupBy(acl => acl with { Operation = AclOperation.All })
            .OrderBy(each => $"{each.Key.Principal} {each.Key}", StringComparer.Ordinal))
        {
            Resource entry = Describe(alike.Key);
            if (entry[Role] is null)
                entry[Operations] = string.Join(',', alike.Select(acl => acl.Operation).Order());
            yield return entry;
        }
    }

    public static bool IsVirtualHost(AclResourceType type, string name) =>
        type == AclResourceType.Topic && name.StartsWith(AclBinding.VirtualHostPrefix, StringComparison.Ordinal);

    public override async Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster) =>
        from acl in await cluster.Client.Acls.ListAsync(null, cluster.Token)
        let resource = Describe(acl)
        let invalid = Array.Find(Fields, each => resource[each.Key] is { } text && each.Type.Parse(text) is null)
        let denial = invalid is not null ? $"its {invalid.Name} must be {invalid.Type.Expected}"
            : BindingsOf(resource).SequenceEqual([acl]) ? MistakeOf(resource)
            : "Broker does not use this kind of resource"
        let unmatched = denial is null ? AclRules.WhyUnmatched(acl) : null
        select resource with
        {
            Denial = unmatched is null
                ? denial
                : $"it can never match: {unmatched}. Remove or replace it in the cluster that has it",

            // In Kafka, another authorizer may match a principal such as Group:staff.
            IsPrunable = denial is null && acl.Principal.Split(':')[0].ToUpperInvariant() is "USER" or "ROLE",
        };

    public override async Task ValidateAsync(SetupPlan plan, List<Change> changes)
    {
        changes.ForEach(change => change.Stage = Stage.Access);
        await plan.Cluster.RequireAsync(AclOperation.Alter, changes);
        if (changes.Count > 0)
            await LockoutWarnings.AddAsync(plan, changes.ToDictionary(each => each, each => BindingOf(each.Subject)));
    }

    public override async Task ApplyAsync(SetupPlan plan, Change[] changes)
    {
        ILookup<bool, AclBinding> isNew =
            changes.ToLookup(each => each.Current is null, each => BindingOf(each.Subject));
        (IAclClient acls, CancellationToken token) = (plan.Cluster.Client.Acls, plan.Cluster.Token);
        if (isNew[true].Any())
            await plan.Revocation.AwaitAsync(acls.CreateAsync([.. isNew[true]], token));
        if (isNew[false].Any())
            await plan.Revocation.AwaitAsync(acls.DeleteAsync([.. isNew[false].Select(AclFilter.Of)], token));
        await DependencyWarnings.ReportDeniedAsync(plan.Cluster.Client, plan.Cluster.Progress, token);
    }

    protected override ProposedChange? Propose(Change change) => change.Current is null
        ? new(ProposedChange.Create, ProposedChange.AclEntry, "", Acl: BindingOf(change.Subject))
        : null;

    private static string? MistakeOf(Resource entry)
    {
        if (entry[Role] is not null)
        {
            return entry.Values.Count == 2 && entry[Principal]!.StartsWith("User:", StringComparison.Ordinal)
                ? null
                : "a role membership has only a role and a principal of the form User:NAME";
        }

        if (!BindingsOf(entry).Any())
            return "an ACL needs topic, group, transactionalId, subject, exchange, vhost, role or 'cluster: true'";
        return entry[Operations] is null ? "an ACL needs operations, such as [Read, Write]" : null;
    }

    private static AclBinding BindingOf(Resource acl) => BindingsOf(acl).Single();

    private static IEnumerable<AclBinding> BindingsOf(Resource entry) =>
        from target in Targets.Where(each => entry[each.Key] is not null)
            .Select(each => (each.Type, Name: each.Prefix + entry[each.Key]))
            .Concat(entry[Cluster] == "true" ? [(Type: AclResourceType.Cluster, Name: AclBinding.ClusterName)] : [])
        from operation in (entry[Operations] ?? nameof(AclOperation.All)).Split(',')
        select new AclBinding(entry[Principal]!, Enum.Parse<AclOperation>(operation), target.Type, target.Name)
        {
            PatternType = entry[Prefixed] == "true" && target.Type != AclResourceType.Cluster
                && !IsVirtualHost(target.Type, target.Name)
                ? AclPatternType.Prefixed
                : AclPatternType.Literal,
            Permission = entry[Deny] == "true" ? AclPermission.Deny : AclPermission.Allow,
            Host = entry[Host] ?? AclBinding.Wildcard,
        };

    public static Resource Describe(AclBinding acl)
    {
        Resource resource = new($"{acl with { Principal = Resource.Delimit(acl.Principal, next: " from ")! }}")
        {
            [Principal] = acl.Principal,
            [Operations] = acl.ResourceType == AclResourceType.User ? null : $"{acl.Operation}",
            [Cluster] = acl.ResourceType == AclResourceType.Cluster ? "true" : null,
            [Prefixed] = acl.PatternType == AclPatternType.Prefixed ? "true" : null,
            [Deny] = acl.Permission == AclPermission.Deny ? "true" : null,
            [Host] = acl.Host == AclBinding.Wildcard ? null : acl.Host,
        };
        var target = Array.Find(Targets, each => each.Type == acl.ResourceType && acl.ResourceName != each.Prefix
            && acl.ResourceName.StartsWith(each.Prefix, StringComparison.Ordinal));
        if (target.Key is not null)
            resource[target.Key] = acl.ResourceName[target.Prefix.Length..];
        return resource;
    }
}
