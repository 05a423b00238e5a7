using Broker.Chaos.Clusters;

namespace Broker.Chaos.Faults.Links;

internal sealed class Reset : Traffic
{
    public override string Name => "reset";

    public override string Description => "all of a broker's peer and client connections are reset";

    public override int Impairs(int victims, int brokers) => 0;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        await Task.WhenAll(victims.Select(node => NetworkOf(rig).ResetAsync(node.Id)));
        return "";
    }

    // It is over when it has begun.
    public override Task EndAsync(Rig rig) => Task.CompletedTask;
}
