using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Exchanges.Admin;
using Broker.Server.Exchanges.Services;
using Broker.Server.Security;
using Broker.Server.Services;
using static Broker.Protocol.Admin.Protecting.ProposedChange;

namespace Broker.Server.Admin.Protecting;

/// <summary>Validates and authorizes the changes of a dry run, which shows no more than these permissions do.</summary>
internal sealed class ProposalAccess(CallContext call, Authorizer authorizer)
{
    private const int MaxNameLength = 4096;

    private readonly Dictionary<string, bool> _seesPolicies = [];

    private ClusterImage Image => authorizer.Image();

    public void Require(ProposedChange change)
    {
        // The id of a group with configs can be longer, and its dry run must work wherever the change does.
        if (change is { Kind: not ProposedChange.Group, Name.Length: > MaxNameLength }
            || change.Acl?.ResourceName?.Length > MaxNameLength || change.Host?.Length > MaxNameLength)
        {
            throw AdminException.Invalid($"A name in a dry run has at most {MaxNameLength} characters.");
        }

        if (change is { Name: "", Kind: not (ProposedChange.Broker or AclEntry) } && !HasDefinition(change))
            throw AdminException.Invalid($"A change of a {change.Kind} needs its name.");
        (AclOperation operation, IEnumerable<Resource> resources) = change switch
        {
            // Delete on the cluster covers every exchange.
            { Action: Authorize, Kind: Exchange, Operation: AclOperation.Delete } => (
                AclOperation.Delete,
                authorizer.Allows(call, AclOperation.Delete, Resource.Cluster)
                    ? []
                    : [TopologyAccess.ResourceOf(change.Host ?? TopologyNames.DefaultHost, change.Name)]),
            {
                Action: Authorize, Kind: Subject,
                Operation: AclOperation.Write or AclOperation.Delete or AclOperation.AlterConfigs,
            } => (change.Operation.Value, [Resource.Subject(change.Name)]),
            { Action: Delete or Purge, Kind: Topic or Queue } or { Action: PurgeProtected, Kind: Topic } =>
                (AclOperation.Describe, [Resource.Topic(change.Name)]),
            { Action: Configure, Kind: Topic or Queue or Group, Configs: { } configs } => (
                AclOperation.DescribeConfigs,
                configs.Keys.Select(key => GroupConfigTable.Find(key) is not null
                    || (change.Kind == Group && TopicConfigTable.Find(key) is null)
                        ? Resource.Group(change.Name)
                        : Resource.Topic(change.Name)).Distinct()),
            { Action: Configure, Kind: ProposedChange.Broker, Configs: not null } =>
                (AclOperation.DescribeConfigs, [Resource.Cluster]),
            { Action: Create, Kind: VirtualHost or ProposedChange.Team } or { Action: Delete, Kind: VirtualHost } =>
                (AclOperation.Describe, [Resource.Cluster]),
            { Action: Create, Kind: AclEntry, Acl: { Principal: not null, ResourceName: not null, Host: not null } } =>
                (AclOperation.Describe, [Resource.Cluster]),
            _ => (AclOperation.Describe, ResourcesOf(ProposedRecords.Of(change) ?? throw AdminException.Invalid(
                "A dry run can delete or purge a topic or queue, configure those, a group or a broker with the given "
                + "configs, create a vhost, team or acl, and delete a vhost. It can also delete an exchange, "
                + "declared-queue, policy or operator-policy, create those with a definition, and create or delete a "
                + "binding with its definition."), change.Action == Create)),
        };
        foreach (Resource resource in resources)
            AdminException.ThrowIfFailed(authorizer.Denial(call, operation, resource));
    }

    /// <summary>Whether the caller may learn the name of a resource that loses messages.</summary>
    public bool Sees(TopologyRecord resource) => resource switch
    {
        QueueDeclaration { Kind.RoutesWhenDue: true } delays =>
            SeesExchange(delays.VirtualHost, Image.QueueOf(delays).DeadLetterExchange!),
        QueueDeclaration queue => DefinitionListing.Sees(authorizer, call, queue),
        ExchangeDeclaration exchange => SeesExchange(exchange.VirtualHost, exchange.Name),
        BindingDeclaration { VirtualHost: var host } it => SeesExchange(host, it.Source) && it.Kind switch
        {
            BindingKind.Exchange => SeesExchange(host, it.Destination),
            BindingKind.Topic => authorizer.CanSeeTopic(call, it.Destination),
            _ => Image.FindQueue(host, it.Destination)?.Address is { } queue && Sees(queue),
        },
        _ => SeesPolicies(((PolicyDeclaration)resource).VirtualHost),
    };

    private static bool HasDefinition(ProposedChange change) =>
        (change.ExchangeDefinition ?? change.QueueDefinition ?? change.PolicyDefinition
            ?? (object?)change.BindingDefinition) is not null;

    /// <summary>A creation needs no permission, because its losses name only what the caller may see.</summary>
    private Resource[] ResourcesOf(TopologyRecord record, bool isNew) => record switch
    {
        PolicyDeclaration policy => SeesPolicies(policy.VirtualHost) ? [] : [Resource.Cluster],
        _ when isNew => [],
        QueueDeclaration queue => [TopologyAccess.ResourceOf(TopologyAccess.Absent(queue.VirtualHost, queue.Name))],
        ExchangeDeclaration exchange => [TopologyAccess.ResourceOf(exchange.VirtualHost, exchange.Name)],
        BindingDeclaration binding => [TopologyAccess.ResourceOf(binding.VirtualHost, binding.Source)],
        _ => [Resource.Cluster],
    };

    private bool SeesExchange(string host, string name) =>
        authorizer.Allows(call, AclOperation.Describe, TopologyAccess.ResourceOf(host, name));

    private bool SeesPolicies(string host) => _seesPolicies.TryGetValue(host, out bool sees)
        ? sees
        : _seesPolicies[host] = authorizer.Allows(call, AclOperation.Describe, Resource.Cluster)
            || new TopologyAccess(authorizer).OwnsHost(call, host);
}
