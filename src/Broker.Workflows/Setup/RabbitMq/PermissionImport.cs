using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Workflows.Setup.Exchanges;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.RabbitMq;

/// <summary>
/// Translates RabbitMQ's permissions into ACLs on the queues and exchanges of their virtual hosts. Where no
/// prefix fits an expression, it grants the matching names of the file instead.
/// </summary>
internal sealed class PermissionImport(
    SetupFile file, ImportTarget target, Definition[] topicPermissions, Omissions omissions)
{
    /// <summary>The most names that are granted one by one for an expression.</summary>
    private const int MaxNames = 200;

    private static readonly (string Key, string Operations, string? OnGroup)[] Permissions =
        [("configure", "Create,Delete", "AlterConfigs,Delete"), ("write", "Write", null), ("read", "Read", "Read")];

    // Each permission looks only at its own user and virtual host, so the cost follows the size of the file.
    private readonly ILookup<(string?, string), Definition> _limits =
        topicPermissions.ToLookup(each => (each.Text("user"), each.Host));

    private readonly ILookup<(ResourceKind, string), string> _names = (
        from kind in new[] { ResourceKinds.Exchanges, ResourceKinds.DeclaredQueues }
        from each in file.Declared(kind).Values
        select (Key: (kind, DeclarationKind.HostOf(each)), Name: each[DeclarationKind.Name]!))
        .ToLookup(each => each.Key, each => each.Name);

    private readonly HashSet<(string Principal, string Name)> _grantedPrefixes =
    [
        .. target.Acls.Where(acl => acl is { PatternType: AclPatternType.Prefixed, Permission: AclPermission.Allow })
            .Select(acl => (acl.Principal, acl.ResourceName)),
    ];

    private readonly Dictionary<(ResourceKind, string, string), (List<NamePattern>, List<string>)> _resolved = [];
    private readonly Dictionary<(ResourceKind, string), string[]> _sorted = [];

    public List<Resource> Translate(Definition entry)
    {
        (string user, string host, List<Resource> acls) = (entry.Required("user"), entry.Host, []);
        if (user is "" or "*")
            entry.Report("user", "cannot be named in an ACL");
        List<(string Key, string Gap)> gaps = [];
        foreach ((string key, string operations, string? onGroup) in Permissions)
        {
            if (entry.Required(key) == "")
                continue;
            (string expression, Func<string, bool> matches) = (entry.Required(key), entry.Pattern(key));
            var exchanges = Resolve(ResourceKinds.Exchanges, host, expression, matches, Restricted(user, host, key));
            foreach (NamePattern name in exchanges.Names)
                Grant(isQueue: false, name);

            // The default exchange reaches every queue, and Broker checks the queue instead.
            if (key == "write" && matches("amq.default"))
                (expression, matches) = (".*", _ => true);
            var queues = Resolve(ResourceKinds.DeclaredQueues, host, expression, matches, []);
            foreach (NamePattern name in queues.Names)
                Grant(isQueue: true, name);

            // Only ACLs on its topic cover a native queue.
            foreach (string name in target.NativeQueues?[host].Where(matches) ?? [])
                GrantTopic(new(TopologyNames.PrefixOf(host) + name, IsPrefix: false));
            gaps.AddRange(exchanges.Gaps.Union(queues.Gaps).Select(gap => (key, gap)));

            void Grant(bool isQueue, NamePattern name)
            {
                if (name.IsPrefix)
                    RemarkOnPrefix(entry, TopologyNames.PrefixOf(host) + name.Text);
                Add("topic", name with { Text = $"{new AmqpAclName(isQueue, host, name.Text)}" }, operations);
            }

            void GrantTopic(NamePattern name)
            {
                Add("topic", name, operations);
                if (onGroup is not null)
                    Add("group", name, onGroup);
            }
        }

        foreach (var alike in gaps.GroupBy(each => each.Gap, each => $"{each.Key} '{entry.Text(each.Key)}'"))
        {
            string expressions = string.Join(", ", alike);
            omissions.Add(entry.Line, $"{expressions} of user '{user}' in vhost '{host}'{alike.Key}");
        }

        return acls;

        void Add(string field, NamePattern name, string operations) => acls.Add(new("")
        {
            Line = entry.Line,
            ["principal"] = $"User:{user}",
            [field] = name.Text,
            ["prefixed"] = name.IsPrefix ? "true" : null,
            ["operations"] = operations,
        });
    }

    /// <summary>Warns of an ACL on a prefix of topics that an earlier import may have created.</summary>
    private void RemarkOnPrefix(Definition entry, string prefix)
    {
        string principal = $"User:{entry.Required("user")}";
        if (!_grantedPrefixes.Contains((principal, prefix))
            && !_grantedPrefixes.Contains((principal, AclBinding.ExchangePrefix + prefix)))
        {
            return;
        }

        omissions.AddRemark(
            entry.Line,
            $"the ACLs of {principal} on the prefix '{prefix}' also cover Kafka topics, and vhosts with longer names; "
                + "if an earlier import created them, remove them with `broker acl remove`");
    }

    /// <summary>The exchanges on which the user is limited to some routing keys, which no ACL can express.</summary>
    private string[] Restricted(string user, string host, string key)
    {
        Definition[] limits =
        [
            .. _limits[(user, host)].Where(each => each.Text("exchange") is [_, ..] && each.Text(key) is { } keys
                && (keys == "" || !NamePattern.Of(keys).Patterns.Contains(new("", IsPrefix: true)))),
        ];
        foreach (Definition each in limits)
        {
            omissions.Add(
                each.Line,
                $"{key} of user '{user}' on exchange '{each.Text("exchange")}': ACLs cannot limit routing keys");
        }

        return [.. limits.Select(each => each.Required("exchange"))];
    }

    /// <returns>The names for ACLs, and what they lack.</returns>
    private (List<NamePattern> Names, List<string> Gaps) Resolve(
        ResourceKind kind, string host, string expression, Func<string, bool> matches, string[] excluded)
    {
        if (excluded is [] && _resolved.TryGetValue((kind, host, expression), out var known))
            return known;
        (NamePattern[] all, bool isExact) = NamePattern.Of(expression);
        NamePattern[] usable = Array.FindAll(all, each => !excluded.Any(each.Covers));
        NamePattern[] listed =
        [
            .. (isExact ? all.Except(usable).Select(each => each.Text) : NamePattern.StartsOf(expression))
                .SelectMany(start => NamesFrom(kind, host, start))
                .Except([.. excluded, "*"]).Where(name => matches(name) && !usable.Any(each => each.Covers(name)))
                .Take(MaxNames + 1).Select(name => new NamePattern(name, IsPrefix: false)),
        ];
        string? gap = listed.Length > MaxNames ? $": no prefix fits, and more than {MaxNames} names match"
            : usable.Length < all.Length ? " for names outside this file, because a prefix would grant more"
            : isExact ? null
            : " for names outside this file, because an ACL takes only a name or a prefix";
        List<NamePattern> names = [.. usable, .. listed.Length > MaxNames ? [] : listed];
        List<string> gaps = gap is null ? [] : [$"{gap}; see `broker acl add`"];
        if (excluded is [])
            _resolved[(kind, host, expression)] = (names, gaps);
        return (names, gaps);
    }

    /// <summary>The file's names that have this start.</summary>
    private IEnumerable<string> NamesFrom(ResourceKind kind, string host, string start)
    {
        string[] builtIn = kind == ResourceKinds.Exchanges ? DefinitionsImport.BuiltInExchanges : [];
        if (!_sorted.TryGetValue((kind, host), out string[]? all))
            all = _sorted[(kind, host)] = [.. _names[(kind, host)].Concat(builtIn).Order(StringComparer.Ordinal)];
        int found = Array.BinarySearch(all, start, StringComparer.Ordinal);
        return all.Skip(found < 0 ? ~found : found).TakeWhile(each => each.StartsWith(start, StringComparison.Ordinal));
    }
}
