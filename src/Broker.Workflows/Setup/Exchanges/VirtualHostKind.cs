using Broker.Client.Exchanges;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Protecting;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.Exchanges;

internal sealed class VirtualHostKind() : DeclarationKind("vhosts", "vhost")
{
    public const string DefaultType = "defaultQueueType";

    public override Field[] Fields { get; } =
    [
        NameField with { Type = NameWithLineBreaks },
        new(
            DefaultType, FieldType.Choice(DeclarationRules.Classic, DeclarationRules.Quorum),
            "The type of the durable queues that are declared without x-queue-type. Default: unchanged, or classic.",
            FieldRole.Optional),
    ];

    protected override string? HowToChange => null;

    public override string? ScopeName(Resource resource) => TopologyNames.PrefixOf(resource.Name);

    public override async Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster) =>
        from host in (await cluster.TopologyAsync()).VirtualHosts
        let type = host.DefaultQueueType == DeclarationRules.Quorum ? DeclarationRules.Quorum : null
        select new Resource(host.Name)
        {
            [Name] = host.Name,
            [DefaultType] = type,
            IsImplicit = host.Name == TopologyNames.DefaultHost && type is null,
        };

    public override Resource Align(Resource wanted, Resource current)
    {
        Resource aligned = wanted.Copy();
        if (wanted[DefaultType] == DeclarationRules.Classic && current[DefaultType] is null)
            aligned[DefaultType] = null;
        return aligned;
    }

    public override async Task ValidateAsync(SetupPlan plan, List<Change> changes)
    {
        changes.RemoveAll(change => change is { Wanted: null, Name: TopologyNames.DefaultHost });
        await plan.Cluster.RequireAsync(AclOperation.Alter, changes);
        await base.ValidateAsync(plan, changes);

        // A dry run compares a prefix only with the virtual hosts that exist.
        foreach (var alike in changes.Where(each => each.Current is null).GroupBy(each => ScopeName(each.Subject)))
        {
            foreach (Change later in alike.Skip(1))
                later.Error = $"it would have the prefix '{alike.Key}' of {alike.First()}; choose another name";
        }
    }

    protected override ProposedChange? Propose(Change change) =>
        change.Current is null ? new(ProposedChange.Create, ProposedChange.VirtualHost, change.Name) : null;

    protected override Resource Normalize(Resource entry) => entry;

    protected override void ReviewDeletion(PlannedTopology planned, Change change) =>
        change.Error = planned.RemainingIn(change.Name).FirstOrDefault() is { } label
            ? $"it still has {label}; list the vhost, or remove that too"
            : null;

    protected override Task<bool> CreateAsync(
        IExchangeClient client, Resource resource, bool validateOnly, CancellationToken token) =>
        resource[DefaultType] is { } type
            ? client.SetDefaultQueueTypeAsync(resource.Name, type, validateOnly, token)
            : client.DeclareVirtualHostAsync(resource.Name, validateOnly, token);

    protected override Task DeleteAsync(IExchangeClient client, Resource resource, CancellationToken token) =>
        client.DeleteVirtualHostAsync(resource.Name, token);
}
