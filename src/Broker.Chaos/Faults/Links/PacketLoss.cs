using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Links;

internal sealed class PacketLoss : Traffic
{
    public override string Name => "loss";

    public override string Description => "every seventh packet between brokers is lost";

    public override bool IsBearable => true;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        await NetworkOf(rig).LoseAsync([.. victims.Select(node => node.Id)]);
        return "";
    }

    public override Task EndAsync(Rig rig) => NetworkOf(rig).LoseAsync([]);
}
