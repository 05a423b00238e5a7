using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Hosts;

internal sealed class HeavyLoss : HostFault
{
    public override string Name => "heavy-loss";

    public override string Description => "one broker loses 30% of its peer and client packets in each direction";

    public override Needs Needs => Needs.Namespaces;

    protected override async Task<(string Detail, Func<Task<string?>> Heal)> InjectAsync(
        Rig rig, Node target, Random dice)
    {
        var network = (NamespaceNetwork)rig.Network;
        await network.DropAsync(target.Id, percent: 30);
        return ("", HealAsync);

        async Task<string?> HealAsync() =>
            new LinkCounts(Packets: await network.StopDroppingAsync(target.Id)).Describe("traffic was lost");
    }
}
