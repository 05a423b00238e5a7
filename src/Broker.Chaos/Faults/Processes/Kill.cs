using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Processes;

internal sealed class Kill : Fault
{
    private IReadOnlyList<Node> _killed = [];

    public override string Name => "kill";

    public override string Description => "SIGKILL, then a restart";

    public override bool FollowsSites => true;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _killed = victims;
        await Task.WhenAll(victims.Select(node => node.KillAsync()));
        return "";
    }

    public override Task EndAsync(Rig rig) => Task.WhenAll(_killed.Select(node => node.StartAsync()));
}
