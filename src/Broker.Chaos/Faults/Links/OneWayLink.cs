using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class OneWayLink : PeerLinkFault
{
    public override string Name => "one-way-link";

    public override string Description => "the link between two brokers is down in one direction";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Leader, Aim.MetadataLeader, Aim.Coordinator, Aim.One];

    protected internal override (IEnumerable<Link> Links, string Text) Choose(int[] all, int[] victims)
    {
        int other = all.First(node => node != victims[0]);
        Link link = all[0] == other ? new(other, victims[0]) : new(victims[0], other);
        return ([link], $"{link.From} cannot send to {link.To}");
    }
}
