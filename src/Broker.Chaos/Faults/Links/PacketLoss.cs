using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class PacketLoss : Traffic
{
    private long _before;
    private LinkCounts _lost;

    public override string Name => "loss";

    public override string Description => "every seventh packet between brokers is lost";

    public override bool IsBearable => true;

    public override string? Effect => _lost.Describe("peer traffic was lost");

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _before = await BridgeFirewall.CountLostAsync();
        await NetworkOf(rig).LoseAsync([.. victims.Select(node => node.Id)]);
        return "";
    }

    public override async Task EndAsync(Rig rig)
    {
        await NetworkOf(rig).LoseAsync([]);
        _lost = new(Packets: await BridgeFirewall.CountLostAsync() - _before);
    }
}
