using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

/// <summary>Some brokers do not hear some others. Clients reach all of them.</summary>
internal abstract class Partition : Fault
{
    private Link[] _links = [];

    public override IReadOnlyCollection<Link> BrokenLinks => _links;

    public override int Impairs(int victims, int brokers) => 0;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        int[] all = [.. rig.Cluster.Nodes.Select(node => node.Id)];
        dice.Shuffle(all);
        (IEnumerable<Link> links, string told) = Choose(all, [.. victims.Select(node => node.Id)]);
        _links = [.. links];
        await rig.Cuts.SetAsync(Name, [.. _links]);
        return told;
    }

    public override Task EndAsync(Rig rig)
    {
        _links = [];
        return rig.Cuts.SetAsync(Name, []);
    }

    /// <param name="all">All brokers in an order by chance.</param>
    /// <param name="victims">Those that were aimed at.</param>
    protected abstract (IEnumerable<Link> Cut, string Told) Choose(int[] all, int[] victims);

    /// <summary>Both ways between each of the ones and each of the others.</summary>
    protected static IEnumerable<Link> Between(IEnumerable<int> ones, IReadOnlyCollection<int> others) =>
        from one in ones
        from other in others
        from link in new[] { new Link(one, other), new Link(other, one) }
        select link;
}
