using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Processes;

internal sealed class Restart : Fault
{
    private IReadOnlyList<Node> _stopped = [];

    public override string Name => "restart";

    public override string Description => "SIGTERM, then a restart";

    public override bool FollowsSites => true;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _stopped = victims;
        await Task.WhenAll(victims.Select(node => node.StopAsync()));
        return "";
    }

    public override Task EndAsync(Rig rig) => Task.WhenAll(_stopped.Select(node => node.StartAsync()));
}
