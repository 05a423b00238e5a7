using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class OneWay : PeerLinkFault
{
    public override string Name => "one-way";

    public override string Description => "one broker's inbound or outbound peer traffic is dropped";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Leader, Aim.MetadataLeader, Aim.Coordinator, Aim.One];

    protected internal override (IEnumerable<Link> Links, string Text) Choose(int[] all, int[] victims)
    {
        int one = victims[0];
        IEnumerable<int> others = all.Where(node => node != one);
        return all[0] < all[1]
            ? (others.Select(other => new Link(other, one)), "cannot receive")
            : (others.Select(other => new Link(one, other)), "cannot send");
    }
}
