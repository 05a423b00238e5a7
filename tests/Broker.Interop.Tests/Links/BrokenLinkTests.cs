using Broker.Chaos.Network;
using Broker.Chaos.Sweeps;
using Xunit;

namespace Broker.Interop.Tests.Links;

/// <summary>Two patterns that took partitions offline in release 1.0.0. The full tier runs all of them.</summary>
public sealed class BrokenLinkTests
{
    private const int BetweenTheMetadataLeaderAndOneBroker = 0b000101;
    private const int ToThePeerPortOfOneBroker = 0b100001;

    [Fact]
    public Task A_healthy_majority_keeps_serving_with_one_link_down_or_one_peer_port_blocked() => LinkTrial.RunAsync(
        3,
        [
            LinkPattern.OfThree(LinkFault.Drop, BetweenTheMetadataLeaderAndOneBroker),
            LinkPattern.OfThree(LinkFault.Dial, ToThePeerPortOfOneBroker),
        ]);
}
