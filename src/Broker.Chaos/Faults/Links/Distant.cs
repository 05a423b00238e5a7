using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class Distant : PeerLinkFault
{
    public override string Name => "distant";

    public override string Description => "the round trip to the other brokers is 150 ms";

    public override Needs Needs => Needs.TapDevice;

    protected override LinkFault Kind => LinkFault.Delay;

    public override Task PrepareAsync(Rig rig) =>
        rig.Network is NamespaceNetwork network ? network.PrepareDetourAsync() : Task.CompletedTask;

    protected internal override (IEnumerable<Link> Links, string Text) Choose(int[] all, int[] victims) =>
        (LinkGraph.LinksOf(victims, all.Length), "");
}
