using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Exchanges.Services;
using Broker.Server.Security;

namespace Broker.Server.Exchanges.Admin;

/// <summary>
/// The declarations of one image that a request selects, and that its caller may describe. Programs poll single
/// declarations, so a name is looked up without reading the others. Not thread-safe.
/// </summary>
internal sealed class DefinitionSelection(
    ClusterImage image, ListDefinitionsRequest request, Authorizer authorizer, CallContext call)
{
    private readonly ExchangeTopology _topology = image.Topology;
    private readonly string _host = request.VirtualHost ?? TopologyNames.DefaultHost;
    private readonly bool _isOperator = authorizer.Allows(call, AclOperation.Describe, Resource.Cluster);
    private readonly DefinitionFilter _filter = request.Queue is { } queue
        ? new(DefinitionKinds.Queues, queue)
        : request.Filter ?? new(DefinitionKinds.All);

    public ExchangeImage[] Exchanges => field ??= !Includes(DefinitionKinds.Exchanges) ? []
        : _filter.Name is not { } name ? AllExchanges
        : _topology.FindExchange(_host, name) is { } one && SeesExchange(_host, name) ? [one]
        : [];

    public QueueDeclaration[] Queues => field ??= !Includes(DefinitionKinds.Queues) ? []
        : _filter.Name is not { } name ? AllQueues
        : image.FindQueue(_host, name)?.Declaration is { } one && SeesQueue(one) ? [one]
        : [];

    private ExchangeImage[] AllExchanges => field ??=
        [.. _topology.Exchanges.Where(each => SeesExchange(each.Declaration.VirtualHost, each.Declaration.Name))];

    private QueueDeclaration[] AllQueues => field ??=
        [.. _topology.Queues.Where(each => IsWanted(each.VirtualHost) && SeesQueue(each))];

    private HashSet<string> HostsOfExchanges => field ??= [.. AllExchanges.Select(at => at.Declaration.VirtualHost)];

    private HashSet<string> HostsOfQueues => field ??= [.. AllQueues.Select(each => each.VirtualHost)];

    private HashSet<(string, string, bool)> AppliedPolicies => field ??=
    [
        .. AllExchanges.Select(each => each.Declaration.Applied).Concat(AllQueues.Select(each => each.Applied))
            .SelectMany(each => each?.All ?? []).Select(each => each.Id),
    ];

    /// <summary>With their prefixes. Others than operators see a host only if they see something in it.</summary>
    public IEnumerable<KeyValuePair<string, string>> Hosts()
    {
        IEnumerable<KeyValuePair<string, string>> wanted =
            request.VirtualHost is null ? _topology.Hosts.AsEnumerable() : [new(_host, _topology.Hosts[_host])];
        return wanted.Where(host => _isOperator || host.Value == "" || IsUsed(host.Key));

        bool IsUsed(string host) => request.Queue is not null
            ? Queues is not [] && host == _host
            : (_filter.Name is not null && host == _host && Exchanges.Length + Queues.Length > 0)
                || (_filter.Source is { } source && host == _host && FindSource(source) is not null)
                || HostsOfExchanges.Contains(host) || HostsOfQueues.Contains(host);
    }

    public IEnumerable<BindingDeclaration> Bindings()
    {
        IEnumerable<BindingDeclaration> candidates = _filter switch
        {
            _ when request.Queue is not null => Queues.SelectMany(each => _topology.BindingsTo(each.Id))
                .Where(each => each.Kind == BindingKind.Queue && SeesExchange(each.VirtualHost, each.Source)),
            _ when !Includes(DefinitionKinds.Bindings) => [],
            { Source: { } source, Name: { } name } => FindSource(source)?.BindingsTo(name) ?? [],
            { Source: { } source } => FindSource(source)?.Bindings ?? [],
            { Name: { } name } => BindingsTo(name).Where(each => SeesExchange(each.VirtualHost, each.Source)),
            _ => AllExchanges.SelectMany(each => each.Bindings),
        };
        return candidates.Where(each => SeesDestination(each)
            || authorizer.Allows(call, AclOperation.Delete, TopologyAccess.ResourceOf(each.VirtualHost, each.Source)));
    }

    /// <summary>Others than operators and owners see only the policies of what they may describe.</summary>
    public IEnumerable<PolicyDeclaration> Policies()
    {
        if (request.Queue is not null)
            return Queues.SelectMany(each => each.Applied?.All ?? []);
        IEnumerable<PolicyDeclaration> candidates = !Includes(DefinitionKinds.Policies) ? []
            : _filter.Name is not { } name ? _topology.Policies
            : new[] { _topology.FindPolicy(new(_host, name, false)), _topology.FindPolicy(new(_host, name, true)) }
                .OfType<PolicyDeclaration>();
        return from host in candidates.GroupBy(each => each.VirtualHost)
               where IsWanted(host.Key)
               let seesAll = _isOperator || new TopologyAccess(authorizer).OwnsHost(call, host.Key)
               from policy in host
               where seesAll || AppliedPolicies.Contains(policy.Id)
               select policy;
    }

    private bool Includes(DefinitionKinds kind) => (_filter.Kinds & kind) != 0;

    private bool IsWanted(string host) => (request.VirtualHost ?? host) == host;

    private ExchangeImage? FindSource(string name) =>
        SeesExchange(_host, name) ? _topology.FindExchange(_host, name) : null;

    /// <summary>An exchange, a queue and a topic can all have the name.</summary>
    private IEnumerable<BindingDeclaration> BindingsTo(string name) =>
        new[] { image.FindQueueId(_host, name), image.FindTopic(name)?.Id }.OfType<TopicId>().Distinct()
            .SelectMany(id => _topology.BindingsTo(id)).Concat(_topology.BindingsTo(_host, name))
            .Where(each => each.VirtualHost == _host && each.Destination == name);

    private bool SeesExchange(string host, string name) => name != "" && IsWanted(host)
        && authorizer.Allows(call, AclOperation.Describe, TopologyAccess.ResourceOf(host, name));

    private bool SeesQueue(QueueDeclaration queue) => DefinitionListing.Sees(authorizer, call, queue);

    private bool SeesDestination(BindingDeclaration binding) =>
        binding.Kind == BindingKind.Exchange ? SeesExchange(binding.VirtualHost, binding.Destination)
        : image.TargetOf(binding.Target).Queue is { } queue ? SeesQueue(queue)
        : authorizer.CanSeeTopic(call, image.FindTopic(binding.Target)!.Name);
}
