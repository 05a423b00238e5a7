using Broker.Chaos.Network;
using Broker.Chaos.Sweeps;
using Xunit;

namespace Broker.Interop.Tests.Links;

/// <summary>Each part of the matrix is a class, because the runner assigns classes to processes.</summary>
public sealed class DroppedPacketTests
{
    [Fact]
    [Trait("Tier", "Full")]
    public Task A_healthy_majority_of_three_keeps_serving_whichever_links_drop_packets() =>
        LinkTrial.RunAsync(3, Enumerable.Range(0, 64).Select(number => LinkPattern.OfThree(LinkFault.Drop, number)));
}
