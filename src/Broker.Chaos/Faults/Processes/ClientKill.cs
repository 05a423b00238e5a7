using System.Globalization;
using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Processes;

internal sealed class ClientKill : Fault
{
    public override string Name => "client-kill";

    public override string Description => "half of the producers and consumers are killed mid-operation";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Clients];

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        int killed = await rig.Clients.KillHalfAsync(dice);
        return killed == 0
            ? NoEffect
            : string.Create(CultureInfo.InvariantCulture, $"{killed} producers and consumers");
    }

    // Others take their places by themselves.
    public override Task EndAsync(Rig rig) => Task.CompletedTask;
}
