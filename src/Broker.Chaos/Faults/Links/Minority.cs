using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class Minority : PeerLinkFault
{
    public override string Name => "minority";

    public override string Description => "the target's minority stays cut off from the other brokers, but not clients";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Leader, Aim.MetadataLeader, Aim.Coordinator, Aim.One];

    public override bool IsAlone => true;

    public override bool IsSustained => true;

    protected internal override (IEnumerable<Link> Links, string Text) Choose(int[] all, int[] victims)
    {
        // The other side keeps the metadata quorum.
        int[] few = [.. victims.Union(all.Where(node => node > BrokerSettings.Voters)).Take(all.Length / 2)];
        int[] many = [.. all.Except(few)];
        return (Between(few, many), $"{string.Join(" ", few)} | {string.Join(" ", many)}");
    }
}
