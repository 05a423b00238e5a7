using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Processes;

internal sealed class Pause : Fault
{
    private IReadOnlyList<Node> _paused = [];

    public override string Name => "pause";

    public override string Description => "SIGSTOP, then SIGCONT: sockets stay open but unresponsive";

    public override Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _paused = victims;
        foreach (Node node in victims)
        {
            node.Pause();
        }

        return Task.FromResult("");
    }

    public override Task EndAsync(Rig rig)
    {
        foreach (Node node in _paused)
        {
            node.Resume();
        }

        return Task.CompletedTask;
    }
}
