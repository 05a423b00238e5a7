using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class BlockedPort : PeerLinkFault
{
    public override string Name => "blocked-port";

    public override string Description => "one broker can dial the others, but cannot be dialed by any";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Leader, Aim.MetadataLeader, Aim.Coordinator, Aim.One];

    protected override LinkFault Kind => LinkFault.Dial;

    protected internal override (IEnumerable<Link> Links, string Text) Choose(int[] all, int[] victims) =>
        (all.Where(node => node != victims[0]).Select(other => new Link(other, victims[0])), "");
}
