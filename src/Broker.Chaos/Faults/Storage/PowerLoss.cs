using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Storage;

internal sealed class PowerLoss : Fault
{
    private IReadOnlyList<Node> _dark = [];

    public override string Name => "power";

    public override string Description => "power loss: unflushed writes are lost";

    public override Needs Needs => Needs.Root;

    public override Task PrepareAsync(Rig rig) => rig.Disks.PrepareAsync();

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _dark = victims;
        await Task.WhenAll(victims.Select(node => node.KillAsync()));
        await Task.WhenAll(victims.Select(node => node.KillAsync(async () =>
        {
            await rig.Disks.Of(node).LosePowerAsync();
            node.Reboot();
        })));
        return "";
    }

    public override Task EndAsync(Rig rig) => Task.WhenAll(_dark.Select(node => node.StartAsync()));
}
