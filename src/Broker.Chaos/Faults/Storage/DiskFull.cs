using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Storage;

internal sealed class DiskFull : Fault
{
    /// <summary>The file system keeps a few blocks that no file can take.</summary>
    private const long Reserve = 1 << 20;

    private IReadOnlyList<Node> _full = [];
    private bool _wasFull;

    public override string Name => "disk-full";

    public override string Description => "the broker runs out of disk space";

    public override Needs Needs => Needs.Root;

    public override string? Effect => _wasFull ? "the disk had no free space" : null;

    public override Task PrepareAsync(Rig rig) => rig.Disks.PrepareAsync();

    public override Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _full = victims;
        foreach (Node node in victims)
        {
            rig.Disks.Of(node).Fill();
        }

        _wasFull = victims.Any(node => new DriveInfo(node.Home).AvailableFreeSpace < Reserve);
        return Task.FromResult("");
    }

    public override Task EndAsync(Rig rig)
    {
        foreach (Node node in _full)
        {
            rig.Disks.Of(node).Empty();
        }

        return Task.CompletedTask;
    }
}
