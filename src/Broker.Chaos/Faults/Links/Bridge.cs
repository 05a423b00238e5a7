using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class Bridge : PeerLinkFault
{
    public override string Name => "bridge";

    public override string Description => "a network partition into two halves; one broker reaches both";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Leader, Aim.MetadataLeader, Aim.Coordinator, Aim.One];

    protected internal override (IEnumerable<Link> Links, string Text) Choose(int[] all, int[] victims)
    {
        int[] others = [.. all.Where(node => node != victims[0])];
        int[] left = others[..(others.Length / 2)];
        int[] right = others[left.Length..];
        return (Between(left, right), $"{string.Join(" ", left)} - {victims[0]} - {string.Join(" ", right)}");
    }
}
