using Broker.Chaos.Clusters;
using Broker.Chaos.Disks;

namespace Broker.Chaos.Faults.Storage;

internal sealed class CutOff : Loss
{
    public override string Name => "truncate";

    public override string Description => "one replica's log is truncated while its broker is down";

    protected override string Lose(Node node, Random dice) =>
        ReplicaFiles.AnySegment(node.Data, dice) is { } segment
            ? ReplicaFiles.CutOff(segment, dice)
            : NoEffect;
}
