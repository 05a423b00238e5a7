using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class MajoritiesRing : PeerLinkFault
{
    public override string Name => "ring";

    public override string Description => "every broker reaches a different majority";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.All];

    /// <summary>
    /// In a ring each hears its neighbours: of three brokers that is everybody, so one link is cut there.
    /// </summary>
    protected internal override (IEnumerable<Link> Links, string Text) Choose(int[] all, int[] victims)
    {
        if (all.Length == 3)
        {
            return (Between([all[0]], [all[2]]), $"{all[0]} - {all[1]} - {all[2]}");
        }

        var links =
            from one in Enumerable.Range(0, all.Length)
            from other in Enumerable.Range(0, all.Length)
            let apart = Math.Abs(one - other)
            where apart > all.Length / 4 && apart < all.Length - (all.Length / 4)
            select new Link(all[one], all[other]);
        return (links, string.Join(" - ", all));
    }
}
