using System.Text.Json;
using Broker.Cli.Setup.Exchanges;
using Broker.Cli.Setup.Files;
using Broker.Client;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using static Broker.Cli.Setup.Exchanges.DeclarationKind;

namespace Broker.Cli.Setup.RabbitMq;

/// <summary>Translates RabbitMQ's definitions.json into the sections of a setup file, and lists the rest.</summary>
internal sealed class DefinitionsImport(SetupFile file, Problems problems)
{
    public static readonly string[] BuiltInExchanges =
        ["amq.direct", "amq.fanout", "amq.topic", "amq.headers", "amq.match"];

    private static readonly string[] Versions = ["rabbit_version", "rabbitmq_version"];
    private static readonly string[] SharedSections =
        ["users", "vhosts", "queues", "exchanges", "bindings", "policies"];

    private static readonly string[] OwnSections =
        ["permissions", "topic_permissions", "policies", "parameters", "global_parameters"];

    private static readonly string[] Descriptions =
    [
        .. Versions, "product_name", "product_version", "rabbitmq_definition_format", "original_cluster_name",
        "original_vhost_name", "explanation", "description", "metadata", "limits",
    ];

    private readonly HashSet<(string Type, string Identity)> _skipped = [];
    private readonly HashSet<string> _quorumHosts = [];
    private readonly List<(int Line, string Text)> _omissions = [];
    private readonly List<(int Line, string Text)> _omittedPermissions = [];
    private bool _hasPlugins = true;
    private Node? _document;
    private Definition? _root;

    /// <summary>Why the values of policies are copied into the queues; null if policies are created.</summary>
    private string? _copying;

    /// <summary>The file's queues that exist with copied values, by identity.</summary>
    private Dictionary<string, QueueDefinition> _imported = [];

    /// <summary>What the file has, but its translation does not.</summary>
    public IEnumerable<string> Notes => _omissions.Union(_omittedPermissions).OrderBy(each => each.Line)
        .Select(each => problems.Locate(each.Line, $"not imported: {each.Text}"));

    /// <summary>Whether a JSON document has keys that only RabbitMQ's format has, and none of a setup file.</summary>
    public static bool Recognizes(Node document)
    {
        List<Member> sections = document.Members ?? [];
        IEnumerable<(string Section, string Key)> keys =
            from section in sections
            from entry in section.Value.Items ?? []
            from member in entry.Members ?? []
            select (section.Key, member.Key);
        IEnumerable<string> ofSetup = ResourceKinds.All.Select(kind => kind.Section).Except(SharedSections);
        return !sections.IntersectBy(ofSetup.Append("version"), each => each.Key).Any()
            && !keys.Any(each => each is ("policies", PolicyKind.ApplyTo or PolicyKind.Operator))
            && (sections.IntersectBy(Versions.Concat(OwnSections), each => each.Key).Any() || keys.Any(each => each
                is (_, "auto_delete" or "destination_type" or "password_hash" or "tags")
                or ("queues", Host or Durable or Arguments)));
    }

    public void Read(Node document)
    {
        string host = document.Members!.Find(each => each.Key == "original_vhost_name")?.Value.Text ?? "/";
        Definition root = _root = new(_document = document, "the file", host, problems);
        OmitUnknown(root, [.. Descriptions, .. SharedSections, .. OwnSections]);
        ReadHost(root, host);
        foreach (Definition each in Section("vhosts", ResourceKinds.Hosts))
            ReadHost(each, each.Name);

        PolicyImport policies = new(root, _copying, Omit);
        if (_copying is null)
            Section("policies", ResourceKinds.Policies);
        foreach (Resource policy in _copying is null ? policies.Entries : [])
        {
            RequireHost(HostOf(policy), policy.Line);
            Add(ResourceKinds.Policies, policy);
        }

        foreach (Definition each in Section("exchanges", ResourceKinds.Exchanges))
            ReadExchange(each);
        foreach (Definition each in Section("queues", ResourceKinds.DeclaredQueues))
            ReadQueue(each, policies);
        foreach (Definition each in Section("bindings", ResourceKinds.Bindings))
            ReadBinding(each, isComplete: Versions.Any(key => root[key] is not null));

        ReadPermissions(new());
        OmitUsersAndParameters(root);

        // The file of one virtual host says nothing about the others, so it prunes nothing.
        Definition[] Section(string key, ResourceKind kind)
        {
            if (Array.Find(root.Members, each => each.Key == key) is { } member && root["vhosts"] is not null)
                file.Sections[kind] = new(member.Line, file.Declared(kind));
            return root.List(key);
        }
    }

    /// <summary>Translates the file again, now that the cluster's features and names are known.</summary>
    /// <param name="createsPolicies">Otherwise a file whose policies were once copied is treated as before.</param>
    public async Task AdaptAsync(ClusterState cluster, bool createsPolicies)
    {
        bool hasPermissions = file.Sections.ContainsKey(ResourceKinds.Acls);
        TopologyDefinitions topology;
        try
        {
            topology = await cluster.TopologyAsync();
        }
        catch (RequestException e) when (ClusterState.IsUnavailable(e) && !hasPermissions)
        {
            // The comparison reports it with the file's line.
            return;
        }

        _hasPlugins = topology.Policies is not null;
        _imported = (
            from queue in topology.Queues
            where queue.Policy?.Keys.Any(key => key != DeclaredQueueKind.TypeArgument) == true
            select (Id: Identify(queue.VirtualHost, queue.Name), queue))
            .Where(each => file.Declared(ResourceKinds.DeclaredQueues).ContainsKey(each.Id)).ToDictionary();
        createsPolicies |= topology.Policies?.Select(PolicyKind.Describe)
            .Any(each => file.Declared(ResourceKinds.Policies).ContainsKey(each.Name)) == true;
        _copying = !_hasPlugins ? "policies need feature level 12"
            : _imported.Count > 0 && !createsPolicies ? "an earlier import copied its values; see --create-policies"
            : !await MayChangePoliciesAsync(cluster) ? "policies need Alter on the cluster, or the whole vhost"
            : null;
        if (_copying is not null || _imported.Count > 0)
        {
            file.Sections.Clear();
            _skipped.Clear();
            _quorumHosts.Clear();
            _omissions.Clear();
            Read(_document!);
        }

        if (hasPermissions)
            ReadPermissions(await QueueTopics.ReadAsync(cluster));
        problems.ThrowIfAny();
    }

    /// <summary>A user without that permission still gets the values in the file's queues.</summary>
    private async Task<bool> MayChangePoliciesAsync(ClusterState cluster)
    {
        PolicyName[] names =
        [
            .. file.Declared(ResourceKinds.Policies).Values.Select(PolicyKind.DeclarationOf)
                .DistinctBy(each => (each.VirtualHost, each.IsOperator))
                .Select(each => new PolicyName(each.Name, each.VirtualHost, each.IsOperator)),
        ];
        try
        {
            await cluster.Client.Exchanges.ChangePoliciesAsync(new([], names, ValidateOnly: true), cluster.Token);
            return true;
        }
        catch (RequestException e) when (e.Code == ErrorCode.ClusterAuthorizationFailed)
        {
            return false;
        }
    }

    /// <summary>Runs first to validate the file, and again once the cluster's names are known.</summary>
    private void ReadPermissions(QueueTopics topics)
    {
        file.Sections.Remove(ResourceKinds.Acls);
        _omittedPermissions.Clear();
        PermissionImport permissions = new(
            file, topics, _root!.List("topic_permissions"), (at, text) => _omittedPermissions.Add((at.Line, text)));
        foreach (Definition each in _root.List("permissions"))
            permissions.Translate(each).ForEach(acl => Add(ResourceKinds.Acls, acl));
        problems.ThrowIfAny();
    }

    private void Omit(Definition entry, string text) => _omissions.Add((entry.Line, text));

    private void OmitUnknown(Definition entry, string[] known)
    {
        foreach (Member member in entry.Members.ExceptBy(known, each => each.Key))
            _omissions.Add((member.Line, $"the unknown key '{member.Key}'"));
    }

    private void OmitUsersAndParameters(Definition root)
    {
        foreach (Definition user in root.List("users"))
        {
            Omit(user, $"the password of user '{user.Name}'; create the user with `broker user set`");
            if (user["tags"] is { Text: not "" } || user["limits"] is not null)
                Omit(user, $"the tags and limits of user '{user.Name}'; use ACLs on the cluster, and quotas");
        }

        foreach (Definition each in root.List("parameters").Where(each => !PolicyImport.IsOperatorPolicy(each)))
            Omit(each, $"{each.Required("component")} '{each.Name}', which Broker does not support");
        foreach (Definition each in root.List("global_parameters"))
        {
            if (each.Name is not ("cluster_name" or "cluster_tags" or "internal_cluster_id"))
                Omit(each, $"the global parameter '{each.Name}'");
        }
    }

    private void ReadHost(Definition host, string name)
    {
        const string DefaultType = "default_queue_type";
        AddHost(name, host.Line);
        if (host["limits"] is not null)
            Omit(host, $"the limits of vhost '{name}'; see `broker team set`");
        if ((host.Child("metadata").Text(DefaultType) ?? host.Text(DefaultType)) == "quorum" && _quorumHosts.Add(name))
            Omit(host, $"the default queue type of vhost '{name}' for later queues; those are replicated anyway");
    }

    private void AddHost(string name, int line) =>
        Add(ResourceKinds.Hosts, Convert(ResourceKinds.Hosts, line, [new(Name, line, new(line) { Text = name })]));

    private void ReadExchange(Definition entry)
    {
        if (entry.Name == "" || BuiltInExchanges.Contains(entry.Name))
            return;
        string type = entry.Required(ExchangeKind.Type);
        if (type is ['x', '-', ..] && (!_hasPlugins || !ExchangeKind.Types.Contains(type)))
        {
            Skip(entry, BindingDefinition.Exchange, $"the type {type} is not supported");
        }
        else if (ReadNamed(entry, ResourceKinds.Exchanges, BindingDefinition.Exchange) is { } exchange)
        {
            // A delayed exchange can route by the type of yet another plugin.
            if (type is ['x', '-', ..] && DeclarationRules.Check(ExchangeKind.DeclarationOf(exchange)) is { } problem)
                Skip(entry, BindingDefinition.Exchange, $"this {type} exchange is not supported: {problem}");
            else
                Add(ResourceKinds.Exchanges, exchange);
        }
    }

    private void ReadQueue(Definition entry, PolicyImport policies)
    {
        if (ReadNamed(entry, ResourceKinds.DeclaredQueues, BindingDefinition.Queue) is not { } queue)
            return;
        QueueDeclaration declared = DeclaredQueueKind.DeclarationOf(queue);
        bool hasDefault = _quorumHosts.Contains(entry.Host) && declared is { IsDurable: true, IsAutoDelete: false };
        string? own = declared.Arguments[DeclaredQueueKind.TypeArgument].IsMissing ? null : declared.Settings.Type;
        string type = own ?? entry.Text("type") ?? (hasDefault ? "quorum" : "classic");
        if (type is not ("classic" or "quorum"))
        {
            Skip(entry, BindingDefinition.Queue, $"the type {type} is not supported; bind its exchange to a topic");
            return;
        }

        if (declared.Arguments["x-message-deduplication"].AsBool == true)
        {
            Skip(entry, BindingDefinition.Queue, "its deduplication is not supported; use x-deduplication-window");
            return;
        }

        // The application's own declaration may rely on the default type.
        Dictionary<string, JsonElement> policy = [];
        if (type == "quorum" && (own is null || hasDefault))
            policy[DeclaredQueueKind.TypeArgument] = ArgumentTable.ValueOf(type);
        declared = declared with { Policy = FieldJson.ToTable(policy) };
        if (_imported.TryGetValue(queue.Name, out QueueDefinition? existing))
        {
            string? wanted = ArgumentTable.Format(policies.ArgumentsFor(entry, declared));
            if (ArgumentTable.Format(policy = existing.Policy!.ToDictionary()) != wanted)
                Omit(entry, $"other values for {declared}, which keeps those that an earlier import copied");
        }
        else if (_copying is not null)
        {
            policy = policies.ArgumentsFor(entry, declared);
        }

        queue[DeclaredQueueKind.Policy] = ArgumentTable.Format(policy);
        Add(ResourceKinds.DeclaredQueues, queue);
    }

    /// <summary>Null if the exchange or queue is invalid or skipped.</summary>
    private Resource? ReadNamed(Definition entry, ResourceKind kind, string type)
    {
        string[] keys = [Name, ExchangeKind.Type, Durable, "auto_delete", ExchangeKind.Internal, Arguments];
        OmitUnknown(entry, [.. keys, Host]);
        Resource? resource = Convert(kind, entry, keys.Select(key => (key, key == "auto_delete" ? AutoDelete : key)));
        if (resource is null || !(TopologyNames.IsReserved(resource.Name) || IsTemporary(resource)))
            return resource;
        Skip(entry, type, IsTemporary(resource) ? "it is temporary, so clients declare it" : "its name is reserved");
        return null;
    }

    /// <param name="isComplete">RabbitMQ wrote the file. It exports bindings of exchanges that it leaves out.</param>
    private void ReadBinding(Definition entry, bool isComplete)
    {
        const string Source = ExchangeBindingKind.Source;
        OmitUnknown(entry, [Source, Host, "destination", "destination_type", "routing_key", Arguments]);
        (string type, string destination) = (entry.Required("destination_type"), entry.Required("destination"));
        if (type is not (BindingDefinition.Queue or BindingDefinition.Exchange))
        {
            entry.Report("destination_type", "must be queue or exchange");
            return;
        }

        (string, string)[] keys =
        [
            (Source, Source), ("destination", type), ("routing_key", ExchangeBindingKind.RoutingKey),
            (Arguments, Arguments),
        ];
        if (entry.Required(Source) == "" || Convert(ResourceKinds.Bindings, entry, keys) is not { } binding)
            return;
        if (Array.Find(ExchangeBindingKind.EndsOf(binding), IsAbsent) is (not null, _) absent)
            Omit(entry, $"a binding to '{destination}', because {absent.Type} '{absent.Name}' is not imported");
        else
            Add(ResourceKinds.Bindings, binding);

        bool IsAbsent((string Type, string Name) end)
        {
            string identity = Identify(entry.Host, end.Name);
            var kind = end.Type == BindingDefinition.Queue ? ResourceKinds.DeclaredQueues : ResourceKinds.Exchanges;
            return _skipped.Contains((end.Type, identity))
                || (isComplete && !file.Declared(kind).ContainsKey(identity) && !BuiltInExchanges.Contains(end.Name));
        }
    }

    private void Skip(Definition entry, string type, string reason)
    {
        _skipped.Add((type, Identify(entry.Host, entry.Name)));
        Omit(entry, $"{type} '{Identify(entry.Host, entry.Name)}': {reason}");
    }

    private void RequireHost(string host, int line)
    {
        if (_root!["vhosts"] is null)
            AddHost(host, line);
        else if (!file.Declared(ResourceKinds.Hosts).ContainsKey(host))
            problems.Add(line, $"'{Host}' is '{host}', which 'vhosts' does not list");
    }

    private Resource? Convert(ResourceKind kind, Definition entry, IEnumerable<(string From, string To)> keys)
    {
        RequireHost(entry.Host, entry["vhost"]?.Line ?? entry.Line);
        IEnumerable<Member> members =
            from key in keys
            let value = entry[key.From]
            where value is not null && kind.FindField(key.To) is not null
            select new Member(key.To, value.Line, value);
        return Convert(kind, entry.Line, [.. members, new(Host, entry.Line, new(entry.Line) { Text = entry.Host })]);
    }

    private Resource? Convert(ResourceKind kind, int line, List<Member> members) =>
        new EntryReader(problems).Read(kind, new(line) { Members = members });

    private void Add(ResourceKind kind, Resource? entry)
    {
        foreach (Resource resource in entry is null ? [] : kind.Declare(entry, problems))
        {
            file.Limits.Heap?.Require();
            file.Sections.TryAdd(kind, new(resource.Line, []) { IsPartial = true });
            Dictionary<string, Resource> declared = file.Declared(kind);
            if (!declared.TryAdd(resource.Name, resource) && declared[resource.Name] is var first
                && !first.Values.SequenceEqual(resource.Values))
            {
                problems.Add(resource.Line, $"{kind.Label(resource.Name)} differs from the one on line {first.Line}");
            }
        }
    }
}
