using Broker.Chaos.Clusters;
using Broker.Chaos.Disks;

namespace Broker.Chaos.Faults.Storage;

internal sealed class CorruptTail : QuorumCorruption
{
    private const int TailBytes = 500;

    public override string Name => "corrupt-tail";

    public override string Description =>
        "after SIGKILL, a bit flips near the end of each log of one broker, which restarts with a lagging minority";

    protected override bool Kills(Random dice) => true;

    protected override string? Corrupt(Node node, Random dice)
    {
        string[] newest = [.. ReplicaFiles.Segments(node.Data).GroupBy(Path.GetDirectoryName).Select(Enumerable.Last)];
        foreach (string segment in newest)
        {
            FlippedBit.In(segment, dice, from: Math.Max(0, new FileInfo(segment).Length - TailBytes));
        }

        return newest.Length == 0 ? null : $"flipped a bit in {newest.Length} logs";
    }
}
