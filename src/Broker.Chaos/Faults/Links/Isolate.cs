using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal class Isolate : PeerLinkFault
{
    public override string Name => "isolate";

    public override string Description => "one broker is isolated from the other brokers";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Leader, Aim.MetadataLeader, Aim.Coordinator, Aim.One];

    protected internal override (IEnumerable<Link> Links, string Text) Choose(int[] all, int[] victims) =>
        (Between(victims, [.. all.Except(victims)]), "");
}
