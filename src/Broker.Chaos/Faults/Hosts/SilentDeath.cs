using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Hosts;

internal class SilentDeath : HostFault
{
    private Link[] _links = [];

    public override string Name => "silent-death";

    public override string Description => "a host dies without resetting its peer and client connections";

    public override Needs Needs => Needs.Namespaces;

    public override IReadOnlyCollection<Link> BrokenLinks => _links;

    protected virtual Node[] HostsOf(NodeCluster cluster, Node target) => [target];

    protected override async Task<(string Detail, Func<Task<string?>> Heal)> InjectAsync(
        Rig rig, Node target, Random dice)
    {
        var network = (NamespaceNetwork)rig.Network;
        Node[] dead = HostsOf(rig.Cluster, target);
        int[] ids = [.. dead.Select(node => node.Id)];
        _links = [.. LinkGraph.LinksOf(ids, rig.Cluster.Nodes.Count)];
        await Task.WhenAll(ids.Select(id => network.DropAsync(id, percent: 100)));
        await Task.WhenAll(dead.Select(node => node.KillAsync()));
        return (ids.Length > 1 ? $"brokers {string.Join(", ", ids)}" : "", HealAsync);

        async Task<string?> HealAsync()
        {
            long[] dropped = await Task.WhenAll(ids.Select(network.StopDroppingAsync));
            await Task.WhenAll(dead.Select(node => node.StartAsync()));
            _links = [];
            return new LinkCounts(Packets: dropped.Sum()).Describe("traffic was dropped");
        }
    }
}
