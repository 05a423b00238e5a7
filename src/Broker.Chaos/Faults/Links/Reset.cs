using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class Reset : Traffic
{
    private LinkCounts _rejected;

    public override string Name => "reset";

    public override string Description => "all of a broker's peer and client connections are reset";

    public override string? Effect => _rejected.Describe("traffic was rejected with a reset");

    public override int Impairs(int victims, int brokers) => 0;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        long[] packets = await Task.WhenAll(victims.Select(node => NetworkOf(rig).ResetAsync(node.Id)));
        _rejected = new(Packets: packets.Sum());
        return "";
    }

    // It is over when it has begun.
    public override Task EndAsync(Rig rig) => Task.CompletedTask;
}
