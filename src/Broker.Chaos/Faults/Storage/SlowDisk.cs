using System.Collections.Immutable;
using System.Globalization;
using Broker.Chaos.Clusters;
using Broker.Chaos.Disks;

namespace Broker.Chaos.Faults.Storage;

internal sealed class SlowDisk : Fault
{
    private const int LeastMs = 10;
    private const int MostMs = 300;

    private IReadOnlyDictionary<Node, DiskShim> _delays = ImmutableDictionary<Node, DiskShim>.Empty;
    private IReadOnlyList<Node> _slow = [];
    private int _delayedBefore;

    public override string Name => "slow-disk";

    public override string Description => "each flush takes 10 to 300 ms longer";

    public override bool IsBearable => true;

    public override string Outcome => $"{Delayed - _delayedBefore} flushes were delayed";

    public override string? Effect => Delayed > _delayedBefore ? Outcome : null;

    private int Delayed => _delays.Values.Sum(delay => delay.Delayed);

    public override Needs Needs => Needs.Compiler;

    // A slow disk still works.
    public override int Impairs(int victims, int brokers) => 0;

    public override async Task PrepareAsync(Rig rig) => _delays = await rig.Disks.PrepareShimsAsync();

    public override Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _slow = victims;
        _delayedBefore = Delayed;
        int milliseconds = dice.Next(LeastMs, MostMs + 1);
        SetAll(milliseconds);
        return Task.FromResult(string.Create(CultureInfo.InvariantCulture, $"{milliseconds} ms"));
    }

    public override Task EndAsync(Rig rig)
    {
        SetAll(0);
        return Task.CompletedTask;
    }

    private void SetAll(int milliseconds)
    {
        foreach (Node node in _slow)
        {
            _delays[node].DelayFlushes(milliseconds);
        }
    }
}
