using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Links;

internal sealed class SlowLink : Traffic
{
    private int[] _slow = [];
    private LinkCounts _delayed;

    public override string Name => "slow-link";

    public override string Description => "bandwidth is limited to 4 Mbit/s, with a 500 ms queue";

    public override bool IsBearable => true;

    public override string? Effect => _delayed.Describe("the rate limit delayed traffic");

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _slow = [.. victims.Select(node => node.Id)];
        await NetworkOf(rig).SlowAsync(_slow, isSlow: true);
        return "";
    }

    public override async Task EndAsync(Rig rig)
    {
        _delayed = new(Packets: await NamespaceNetwork.CountSlowedAsync(_slow));
        await NetworkOf(rig).SlowAsync(_slow, isSlow: false);
        _slow = [];
    }
}
