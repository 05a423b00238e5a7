using System.Diagnostics;
using Broker.Chaos.Clusters;
using Broker.Chaos.Disks;

namespace Broker.Chaos.Faults.Storage;

internal sealed class FlipBit : Loss
{
    private static readonly TimeSpan FindLimit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(100);

    private FlippedBit? _flipped;

    public override string Name => "flip";

    public override string Description => "a bit flips in the log of one replica while its broker is down";

    protected override string Lose(Node node, Random dice)
    {
        _flipped = ReplicaFiles.AnySegment(node.Data, dice) is { } segment ? FlippedBit.In(segment, dice) : null;
        return _flipped?.ToString() ?? NoEffect;
    }

    protected override async Task FindAsync()
    {
        long started = Stopwatch.GetTimestamp();
        while (_flipped is { IsMended: false } && Stopwatch.GetElapsedTime(started) < FindLimit)
        {
            await Task.Delay(LookAgain);
        }
    }
}
