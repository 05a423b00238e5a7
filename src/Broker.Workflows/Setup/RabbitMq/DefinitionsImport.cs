using System.Text.Json;
using Broker.Client;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Admin.Exchanges;
using Broker.Workflows.Setup.Exchanges;
using Broker.Workflows.Setup.Files;
using Broker.Yaml;

using static Broker.Workflows.Setup.Exchanges.DeclarationKind;

namespace Broker.Workflows.Setup.RabbitMq;

/// <summary>Translates RabbitMQ's definitions.json into the sections of a setup file, and lists the rest.</summary>
internal sealed class DefinitionsImport(SetupFile file, Problems problems)
{
    public static readonly string[] BuiltInExchanges =
        ["amq.direct", "amq.fanout", "amq.topic", "amq.headers", "amq.match"];

    /// <summary>This broker's API adds it for a user who may not see everything.</summary>
    private const string PartialKey = "partial_export";

    private const string Classic = DeclarationRules.Classic;
    private const string Quorum = DeclarationRules.Quorum;

    private static readonly string[] Versions = ["rabbit_version", "rabbitmq_version"];
    private static readonly string[] SharedSections =
        ["users", "vhosts", "queues", "exchanges", "bindings", "policies"];

    private static readonly string[] OwnSections =
        ["permissions", "topic_permissions", "policies", "parameters", "global_parameters"];

    private static readonly string[] Descriptions =
    [
        .. Versions, "product_name", "product_version", "rabbitmq_definition_format", "original_cluster_name",
        "original_vhost_name", "explanation", "description", "metadata", "limits", PartialKey,
    ];

    private readonly HashSet<(string Type, string Identity)> _skipped = [];

    /// <summary>The default queue types that the file gives its virtual hosts.</summary>
    private readonly Dictionary<string, string> _defaultTypes = [];

    private ImportTarget _target = new();
    private Node? _document;
    private Definition? _root;

    public Omissions Omissions { get; } = new();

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

    /// <summary>Runs first to validate the file, and again once the cluster is known.</summary>
    public void Read(Node document)
    {
        string host = document.Members!.Find(each => each.Key == "original_vhost_name")?.Value.Text ?? "/";
        Definition root = _root = new(_document = document, "the file", host, problems);
        OmitUnknown(root, [.. Descriptions, .. SharedSections, .. OwnSections]);
        if (root[PartialKey] is not null)
            file.Rules.MarkPartial();
        PolicyImport policies = new(root, _target, Omissions);
        ReadHost(root, host, policies);
        foreach (Definition each in Section("vhosts", ResourceKinds.Hosts))
            ReadHost(each, each.Name, policies);

        if (!_target.CopiesPolicies)
            Section("policies", ResourceKinds.Policies);
        foreach (Resource policy in _target.CopiesPolicies ? [] : policies.Entries)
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

        ReadPermissions();
        OmitUsersAndParameters(root);

        // The file of one virtual host says nothing about the others, so it prunes nothing.
        Definition[] Section(string key, ResourceKind kind)
        {
            if (Array.Find(root.Members, each => each.Key == key) is { } member && root["vhosts"] is not null)
                file.Sections[kind] = new(member.Line, file.Declared(kind));
            return root.List(key);
        }
    }

    /// <summary>Translates the file again, now that the cluster's names and the user's permissions are known.</summary>
    public async Task AdaptAsync(ClusterState cluster)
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

        Dictionary<string, QueueDefinition> imported = (
            from queue in topology.Queues
            where queue.Policy?.Keys.Any(key => key != DeclaredQueueKind.TypeArgument) == true
            select (Id: Identify(queue.VirtualHost, queue.Name), queue))
            .Where(each => file.Declared(ResourceKinds.DeclaredQueues).ContainsKey(each.Id)).ToDictionary();
        _target = new()
        {
            QuorumHosts = DeclaredQueueKind.QuorumHostsOf(topology),
            HasFixedTypes = !await cluster.AllowsAsync(AclOperation.Alter),
            Imported = imported,

            // After the first translation, such a file has no policies left to try.
            CopiesPolicies = _target.CopiesPolicies || !await MayChangePoliciesAsync(cluster),
            NativeQueues = hasPermissions ? FindNativeQueues(topology, await cluster.TopicsAsync()) : null,
            Acls = hasPermissions ? await ListAclsAsync(cluster) : [],
        };
        file.Sections.Clear();
        _skipped.Clear();
        _defaultTypes.Clear();
        Omissions.Clear();
        Read(_document!);

        // A development cluster has removed the section.
        if (!hasPermissions)
            file.Sections.Remove(ResourceKinds.Acls);
        problems.ThrowIfAny();
    }

    private static async Task<IReadOnlyList<AclBinding>> ListAclsAsync(ClusterState cluster)
    {
        try
        {
            return await cluster.Client.Acls.ListAsync(null, cluster.Token);
        }
        catch (RequestException e) when (ClusterState.IsUnavailable(e))
        {
            // The comparison reports it.
            return [];
        }
    }

    private ILookup<string, string> FindNativeQueues(TopologyDefinitions all, Dictionary<string, TopicState> topics)
    {
        HashSet<string?> taken = [.. all.Queues.Select(each => each.Topic)];
        return file.Declared(ResourceKinds.DeclaredQueues).Values
            .ExceptBy(all.Queues.Select(each => Identify(each.VirtualHost, each.Name)), each => each.Name)
            .Where(each => ResourceKinds.DeclaredQueues.ScopeName(each) is { } topic && !taken.Contains(topic)
                && topics.GetValueOrDefault(topic) is { Configs.IsQueue: true })
            .ToLookup(HostOf, each => each[Name]!);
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
        return await cluster.Client.Exchanges.ChangePoliciesAsync(new([], names, ValidateOnly: true), cluster.Token)
            .OrNullAsync(ErrorCode.ClusterAuthorizationFailed) is not null;
    }

    private void ReadPermissions()
    {
        PermissionImport permissions = new(file, _target, _root!.List("topic_permissions"), Omissions);
        foreach (Definition each in _root.List("permissions"))
            permissions.Translate(each).ForEach(acl => Add(ResourceKinds.Acls, acl));
    }

    private void Omit(Definition entry, string text) => Omissions.Add(entry.Line, text);

    private void OmitUnknown(Definition entry, string[] known)
    {
        foreach (Member member in entry.Members.ExceptBy(known, each => each.Key))
            Omissions.Add(member.Line, $"the unknown key '{member.Key}'");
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
        {
            string text = $"{each.Required("component")} '{each.Name}', which Broker does not support";
            if (each.Required("component") is "shovel" or "federation-upstream" or "federation-upstream-set")
                Omissions.AddLoss(each, each.Name, ResourceKinds.Bindings, "parameters", $"{text}; run it elsewhere");
            else
                Omit(each, text);
        }

        foreach (Definition each in root.List("global_parameters"))
        {
            if (each.Name is not ("cluster_name" or "cluster_tags" or "internal_cluster_id"))
                Omit(each, $"the global parameter '{each.Name}'");
        }
    }

    private void ReadHost(Definition host, string name, PolicyImport policies)
    {
        const string Key = "default_queue_type";
        AddHost(name, host.Line);
        if (host["limits"] is not null)
            Omit(host, $"the limits of vhost '{name}'; see `broker team set`");
        string? type = host.Child("metadata").Text(Key) ?? host.Text(Key);
        if (type is null or "" or "undefined")
            return;

        _defaultTypes[name] = type;
        bool differs = (type == Quorum) != _target.QuorumHosts.Contains(name);
        string text = $"the default queue type {type} of vhost '{name}' for later queues";
        if (type is not (Classic or Quorum))
            Lose($"{text}: only classic and quorum are supported; for a stream, bind its exchange to a topic");
        else if (differs && _target.HasFixedTypes && policies.DependOnTypes(name))
            Lose($"{text}, which so get other policies, because that needs Alter on the cluster");
        else if (differs && _target.HasFixedTypes)
            Omit(host, $"{text}, because that needs Alter on the cluster");
        else if (differs && file.Declared(ResourceKinds.Hosts).TryGetValue(name, out Resource? declared))
            declared[VirtualHostKind.DefaultType] = type;

        void Lose(string loss) => Omissions.AddLoss(host, name, ResourceKinds.Hosts, "vhosts", loss);
    }

    private void AddHost(string name, int line)
    {
        if (!file.Declared(ResourceKinds.Hosts).ContainsKey(name))
            Add(ResourceKinds.Hosts, Convert(ResourceKinds.Hosts, line, [new(Name, line, new(line) { Text = name })]));
    }

    private void ReadExchange(Definition entry)
    {
        if (entry.Name == "" || BuiltInExchanges.Contains(entry.Name))
            return;
        string type = entry.Required(ExchangeKind.Type);
        if (type is ['x', '-', ..] && !ExchangeDeclaration.Types.Contains(type))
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
        string? own = declared.Arguments[DeclaredQueueKind.TypeArgument].IsMissing ? null : declared.Settings.Type;
        bool hasQuorumDefault = _target.QuorumHosts.Contains(entry.Host);
        string standard = declared is not { IsDurable: true, IsAutoDelete: false } ? Classic
            : _defaultTypes.GetValueOrDefault(entry.Host, hasQuorumDefault ? Quorum : Classic);
        string type = own ?? entry.Text("type") ?? standard;
        if (type is not (Classic or Quorum))
        {
            Skip(entry, BindingDefinition.Queue, $"the type {type} is not supported; bind its exchange to a topic");
            return;
        }

        if (declared.Arguments["x-message-deduplication"].AsBool == true)
        {
            Skip(entry, BindingDefinition.Queue, "its deduplication is not supported; use x-deduplication-window");
            return;
        }

        // Only this broker's exports have the field.
        Dictionary<string, JsonElement> policy = entry.Table("queue_policy");

        // The application's own declaration may rely on the default type.
        if (type == Quorum && (own is null || standard == Quorum))
            policy[DeclaredQueueKind.TypeArgument] = ArgumentTable.ValueOf(type);
        declared = declared with { Policy = FieldJson.ToTable(policy) };
        if (type == Quorum && Versions.Any(key => _root!.Text(key) is ['3', '.', ..])
            && declared with { Policy = FieldJson.ToTable(policies.ArgumentsFor(entry, declared)) } is var merged
            && merged.Settings["x-delivery-limit"].IsMissing && merged.Settings.DeadLetterExchange is null)
        {
            Omissions.AddLoss(
                entry, entry.Name, ResourceKinds.DeclaredQueues, "queues",
                $"the unlimited redeliveries of {declared}, which drops a message after 20; set delivery-limit to -1");
        }

        if (_target.Imported.TryGetValue(queue.Name, out QueueDefinition? existing))
        {
            policy = existing.Policy!.ToDictionary();
            policies.CompareCopied(entry, declared, policy);
        }
        else if (_target.CopiesPolicies)
        {
            policy = policies.ArgumentsFor(entry, declared);
        }

        queue[DeclaredQueueKind.Policy] = ArgumentTable.Format(policy);
        Add(
            ResourceKinds.DeclaredQueues,
            DeclaredQueueKind.NameClassicType(queue, isNeeded: standard == Quorum || hasQuorumDefault));
    }

    /// <summary>Null if the exchange or queue is invalid or skipped.</summary>
    private Resource? ReadNamed(Definition entry, ResourceKind kind, string type)
    {
        string[] keys = [Name, ExchangeKind.Type, Durable, "auto_delete", ExchangeKind.Internal, Arguments];
        OmitUnknown(entry, [.. keys, Host]);
        Resource? resource = Convert(kind, entry, keys.Select(key => (key, key == "auto_delete" ? AutoDelete : key)));
        if (resource is null || !(TopologyNames.IsReserved(resource.Name) || IsTemporary(resource)))
            return resource;
        string reason = IsTemporary(resource) ? "it is temporary, so clients declare it" : "its name is reserved";
        Skip(entry, type, reason, isLoss: false);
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
        (string Type, string Name)[] absent = Array.FindAll(ExchangeBindingKind.EndsOf(binding), IsAbsent);
        if (absent is [])
        {
            Add(ResourceKinds.Bindings, binding);
            return;
        }

        // A skipped end has its own entry, and the client of an exclusive queue binds it again.
        string text = $"a binding to '{destination}', because {absent[0].Type} '{absent[0].Name}' is not";
        if (Array.TrueForAll(absent, IsInternal))
        {
            text += " in the file; RabbitMQ exports no internal exchange, so add it";
            Omissions.AddLoss(entry, destination, ResourceKinds.Bindings, "bindings", text);
        }
        else
        {
            Omit(entry, $"{text} imported");
        }

        bool IsInternal((string Type, string Name) end) => end.Type == BindingDefinition.Exchange
            && !TopologyNames.IsReserved(end.Name) && !_skipped.Contains((end.Type, Identify(entry.Host, end.Name)));

        bool IsAbsent((string Type, string Name) end)
        {
            string identity = Identify(entry.Host, end.Name);
            var kind = end.Type == BindingDefinition.Queue ? ResourceKinds.DeclaredQueues : ResourceKinds.Exchanges;
            return _skipped.Contains((end.Type, identity))
                || (isComplete && !file.Declared(kind).ContainsKey(identity) && !BuiltInExchanges.Contains(end.Name));
        }
    }

    private void Skip(Definition entry, string type, string reason, bool isLoss = true)
    {
        _skipped.Add((type, Identify(entry.Host, entry.Name)));
        string text = $"{type} '{Identify(entry.Host, entry.Name)}': {reason}";
        ResourceKind kind = type == BindingDefinition.Queue ? ResourceKinds.DeclaredQueues : ResourceKinds.Exchanges;
        if (isLoss)
            Omissions.AddLoss(entry, entry.Name, kind, $"{type}s", text);
        else
            Omit(entry, text);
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
