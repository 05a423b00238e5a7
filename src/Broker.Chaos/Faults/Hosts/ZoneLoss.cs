using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Hosts;

internal sealed class ZoneLoss : SilentDeath
{
    private const int Zones = 3;

    public override string Name => "zone-loss";

    public override string Description => "the brokers are in three racks, and all hosts of one die silently";

    public override Task PrepareAsync(Rig rig)
    {
        foreach (Node node in rig.Cluster.Nodes)
            node.AddSettings([new("broker.rack", RackOf(node))]);
        return Task.CompletedTask;
    }

    protected override Node[] HostsOf(NodeCluster cluster, Node target) =>
        [.. cluster.Nodes.Where(node => RackOf(node) == RackOf(target))];

    private static string RackOf(Node node) => $"zone-{((node.Id - 1) % Zones) + 1}";
}
