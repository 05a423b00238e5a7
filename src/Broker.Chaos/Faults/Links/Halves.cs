using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class Halves : PeerLinkFault
{
    public override string Name => "halves";

    public override string Description => "a network partition between a minority and a majority";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.All];

    protected internal override (IEnumerable<Link> Links, string Text) Choose(int[] all, int[] victims)
    {
        int[] few = all[..(all.Length / 2)];
        int[] many = all[few.Length..];
        return (Between(few, many), $"{string.Join(" ", few)} | {string.Join(" ", many)}");
    }
}
