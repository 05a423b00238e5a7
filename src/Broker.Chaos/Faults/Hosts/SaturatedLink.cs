using Broker.Chaos.Clusters;
using Broker.Chaos.Network;

namespace Broker.Chaos.Faults.Hosts;

internal sealed class SaturatedLink : HostFault
{
    public override string Name => "saturated-link";

    public override string Description => "one broker's bandwidth is exhausted: 128 kbit/s, with a 500 ms queue";

    public override Needs Needs => Needs.Namespaces;

    protected override async Task<(string Detail, Func<Task<string?>> Heal)> InjectAsync(
        Rig rig, Node target, Random dice)
    {
        var network = (NamespaceNetwork)rig.Network;
        await network.SlowAsync([target.Id], isSlow: true, rate: "128kbit");
        return ("", HealAsync);

        async Task<string?> HealAsync()
        {
            LinkCounts delayed = new(Packets: await NamespaceNetwork.CountSlowedAsync([target.Id]));
            await network.SlowAsync([target.Id], isSlow: false);
            return delayed.Describe("the rate limit delayed traffic");
        }
    }
}
