using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class Isolate : Partition
{
    public override string Name => "isolate";

    public override string Description => "one broker is isolated from the other brokers";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Leader, Aim.MetadataLeader, Aim.Coordinator, Aim.One];

    protected override (IEnumerable<Link> Cut, string Told) Choose(int[] all, int[] victims) =>
        (Between(victims, [.. all.Except(victims)]), "");
}
