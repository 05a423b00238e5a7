using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Links;

internal sealed class LostResponse : Fault
{
    private int _lost;

    public override string Name => "lost-response";

    public override string Description => "a broker executes requests, but connections close before the response";

    public override string Outcome => $"{_lost} responses were lost";

    public override string? Effect => _lost > 0 ? "connections closed before a response" : null;

    // The broker keeps its leaderships, so the healthy majority cannot help its clients.
    public override int Impairs(int victims, int brokers) => brokers;

    public override Needs Needs => Needs.Proxy;

    public override Task PrepareAsync(Rig rig) => rig.Proxy is not null
        ? Task.CompletedTask
        : throw new ClusterException($"'{Name}' is not available in this kind of run");

    public override Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        rig.Proxy!.LoseResponses([.. victims.Select(node => node.Id)]);
        return Task.FromResult("");
    }

    public override Task EndAsync(Rig rig)
    {
        _lost = rig.Proxy!.LoseResponses([]);
        return Task.CompletedTask;
    }
}
