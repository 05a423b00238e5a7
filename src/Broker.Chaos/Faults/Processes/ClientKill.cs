using System.Globalization;
using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Processes;

internal sealed class ClientKill : Fault
{
    private int _killed;

    public override string Name => "client-kill";

    public override string Description => "half of the producers and consumers are killed mid-operation";

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Clients];

    public override string? Effect => _killed == 0 ? null : $"{_killed} clients lost their connections";

    public override bool FollowsSites => true;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _killed = await rig.Clients.KillHalfAsync(dice);
        return _killed == 0
            ? NoEffect
            : string.Create(CultureInfo.InvariantCulture, $"{_killed} producers and consumers");
    }

    // Others take their places by themselves.
    public override Task EndAsync(Rig rig) => Task.CompletedTask;
}
