using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

/// <summary>A fault of some links between brokers, on either network. Clients still reach all brokers.</summary>
internal abstract class PeerLinkFault : Fault
{
    private Link[] _links = [];
    private LinkCounts _before;
    private string? _effect;

    public override IReadOnlyCollection<Link> BrokenLinks => Breaks ? _links : [];

    public override bool IsBearable => !Breaks;

    public override string? Effect => _effect;

    protected virtual LinkFault Kind => LinkFault.Drop;

    private bool Breaks => Kind is LinkFault.Drop or LinkFault.Dial;

    public override int Impairs(int victims, int brokers) => 0;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        int[] all = [.. rig.Cluster.Nodes.Select(node => node.Id)];
        dice.Shuffle(all);
        (IEnumerable<Link> links, string text) = Choose(all, [.. victims.Select(node => node.Id)]);
        _links = [.. links];
        _before = await rig.Network.CountAsync(_links, Kind);
        await rig.Cuts.SetAsync(Name, Kind, _links);
        return text;
    }

    public override async Task EndAsync(Rig rig)
    {
        await rig.Cuts.SetAsync(Name, Kind, []);
        LinkCounts affected = _links.Length == 0 ? default : await rig.Network.CountAsync(_links, Kind) - _before;
        _effect = affected.Describe($"peer traffic was {(Breaks ? "blocked" : "delayed")}");
        _links = [];
    }

    /// <param name="all">All brokers, in random order.</param>
    /// <returns>The links, and their description if the victims do not imply them.</returns>
    protected internal abstract (IEnumerable<Link> Links, string Text) Choose(int[] all, int[] victims);

    /// <summary>Both directions between each of the first brokers and each of the others.</summary>
    protected static IEnumerable<Link> Between(IEnumerable<int> ones, IReadOnlyCollection<int> others) =>
        from one in ones
        from other in others
        from link in new[] { new Link(one, other), new Link(other, one) }
        select link;
}
