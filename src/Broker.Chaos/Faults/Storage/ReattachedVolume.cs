using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Storage;

/// <summary>Unlike after <see cref="PowerLoss"/>, the broker restarts with the same boot id.</summary>
internal sealed class ReattachedVolume : Fault
{
    private IReadOnlyList<Node> _detached = [];
    private bool _lostWrite;

    public override string Name => "reattach";

    public override string Description => "a volume is reattached without a reboot: unflushed writes are lost";

    public override Needs Needs => Needs.Root;

    public override string? Effect => _lostWrite ? "an unflushed write was lost" : null;

    public override Task PrepareAsync(Rig rig) => rig.Disks.PrepareAsync();

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        (_detached, _lostWrite) = (victims, false);
        await Task.WhenAll(victims.Select(node => node.KillAsync(async () =>
        {
            // Empty, because another fault may have filled the disk.
            string marker = Path.Combine(node.Home, $"unflushed-{Guid.NewGuid():N}");
            await File.Create(marker).DisposeAsync();
            await rig.Disks.Of(node).LosePowerAsync();
            if (!File.Exists(marker))
                _lostWrite = true;
            File.Delete(marker);
        })));
        return "";
    }

    public override Task EndAsync(Rig rig) => Task.WhenAll(_detached.Select(node => node.StartAsync()));
}
