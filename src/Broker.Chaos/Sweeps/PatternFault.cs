using Broker.Chaos.Faults.Links;
using Broker.Chaos.Network;

namespace Broker.Chaos.Sweeps;

/// <summary>Breaks the links of a pattern. Its victim is the metadata leader.</summary>
internal sealed class PatternFault(LinkPattern pattern) : PeerLinkFault
{
    public const string FaultName = "link-pattern";

    private int _leader = 1;

    public override string Name => FaultName;

    public override string Description => $"{pattern}";

    /// <summary>The pattern with the ids of the actual brokers, once it is injected.</summary>
    public LinkPattern Placed => pattern.Place(_leader);

    protected override LinkFault Kind => pattern.Fault;

    protected internal override (IEnumerable<Link> Links, string Text) Choose(int[] all, int[] victims)
    {
        _leader = victims[0];
        return (Placed.Broken, $"{Placed}");
    }
}
