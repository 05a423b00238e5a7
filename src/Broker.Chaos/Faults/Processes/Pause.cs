using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Processes;

internal sealed class Pause : Fault
{
    private IReadOnlyList<Node> _paused = [];
    private Task<bool[]> _responses = Task.FromResult<bool[]>([]);
    private bool _wasUnresponsive;

    public override string Name => "pause";

    public override string Description => "SIGSTOP, then SIGCONT: sockets stay open but unresponsive";

    public override string? Effect => _wasUnresponsive ? "the broker did not respond" : null;

    public override bool FollowsSites => true;

    public override Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _paused = victims;
        foreach (Node node in victims)
        {
            node.Pause();
        }

        _responses = Task.WhenAll(victims.Where(node => node.IsRunning).Select(rig.Cluster.IsReadyAsync));
        return Task.FromResult("");
    }

    public override Task EndAsync(Rig rig)
    {
        // A request to a running broker is still pending, or has timed out.
        _wasUnresponsive = !_responses.IsCompleted || _responses.Result.Contains(false);
        foreach (Node node in _paused)
        {
            node.Resume();
        }

        return Task.CompletedTask;
    }
}
