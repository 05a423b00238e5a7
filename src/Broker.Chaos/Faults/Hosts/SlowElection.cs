using Broker.Chaos.Clusters;
using Broker.Chaos.Disks;

namespace Broker.Chaos.Faults.Hosts;

internal sealed class SlowElection : HostFault
{
    public override string Name => "slow-election";

    public override string Description => "all brokers' flushes take 120 to 300 ms, and the metadata leader is killed";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.MetadataLeader];

    public override Needs Needs => Needs.Compiler;

    public override Task PrepareAsync(Rig rig) => rig.Disks.PrepareShimsAsync();

    protected override async Task<(string Detail, Func<Task<string?>> Heal)> InjectAsync(
        Rig rig, Node target, Random dice)
    {
        List<DiskShim> disks = [.. (await rig.Disks.PrepareShimsAsync()).Values];
        int before = disks.Sum(disk => disk.Delayed);
        int milliseconds = dice.Next(120, 301);
        disks.ForEach(disk => disk.DelayFlushes(milliseconds));
        await target.KillAsync();
        return ($"{milliseconds} ms", HealAsync);

        async Task<string?> HealAsync()
        {
            disks.ForEach(disk => disk.DelayFlushes(0));
            await target.StartAsync();
            int delayed = disks.Sum(disk => disk.Delayed) - before;
            return delayed > 0 ? $"{delayed} flushes were delayed" : null;
        }
    }
}
