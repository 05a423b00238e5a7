using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class BlockedDial : PeerLinkFault
{
    public override string Name => "blocked-dial";

    public override string Description => "one broker can dial another, but cannot be dialed by it";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Leader, Aim.MetadataLeader, Aim.Coordinator, Aim.One];

    protected override LinkFault Kind => LinkFault.Dial;

    protected internal override (IEnumerable<Link> Links, string Text) Choose(int[] all, int[] victims)
    {
        int other = all.First(node => node != victims[0]);
        return ([new Link(other, victims[0])], $"{other} cannot dial {victims[0]}");
    }
}
