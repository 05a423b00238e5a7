using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class BrokenLink : PeerLinkFault
{
    public override string Name => "broken-link";

    public override string Description => "the link between two brokers is down in both directions";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Leader, Aim.MetadataLeader, Aim.Coordinator, Aim.One];

    protected internal override (IEnumerable<Link> Links, string Text) Choose(int[] all, int[] victims)
    {
        int other = all.First(node => node != victims[0]);
        return (Between([victims[0]], [other]), $"between {victims[0]} and {other}");
    }
}
