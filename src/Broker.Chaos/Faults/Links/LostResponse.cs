using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class LostResponse : Fault
{
    private int _lost;

    public override string Name => "lost-response";

    public override string Description => "a broker executes requests, but connections close before the response";

    public override string Outcome => $"{_lost} responses were lost";

    // The broker keeps its leaderships, so the healthy majority cannot help its clients.
    public override int Impairs(int victims, int brokers) => brokers;

    public override Needs Needs => Needs.Proxy;

    public override Task PrepareAsync(Rig rig) => rig.Network is ProxyNetwork
        ? Task.CompletedTask
        : throw new ClusterException($"'{Name}' needs --network proxy");

    public override Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        ((ProxyNetwork)rig.Network).Clients.LoseResponses([.. victims.Select(node => node.Id)]);
        return Task.FromResult("");
    }

    public override Task EndAsync(Rig rig)
    {
        _lost = ((ProxyNetwork)rig.Network).Clients.LoseResponses([]);
        return Task.CompletedTask;
    }
}
