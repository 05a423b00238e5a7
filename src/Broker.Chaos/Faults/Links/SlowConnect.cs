using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class SlowConnect : PeerLinkFault
{
    public override string Name => "slow-connect";

    public override string Description => "peer connections are reset, and new ones take 1 to 2 s to open";

    protected override LinkFault Kind => LinkFault.SlowDial;

    protected internal override (IEnumerable<Link> Links, string Text) Choose(int[] all, int[] victims) =>
        (LinkGraph.LinksOf(victims, all.Length), "");
}
