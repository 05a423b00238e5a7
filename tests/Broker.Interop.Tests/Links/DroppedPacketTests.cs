using Broker.Chaos.Network;
using Xunit;

namespace Broker.Interop.Tests.Links;

/// <summary>Brokers that lose every packet that they send to another.</summary>
public sealed class DroppedPacketTests
{
    public static TheoryData<int> Batches => LinkTrial.BatchesOfThree(LinkFault.Drop);

    [Theory]
    [MemberData(nameof(Batches))]
    [Trait("Tier", "Full")]
    public Task A_healthy_majority_of_three_keeps_serving_whichever_links_drop_packets(int batch) =>
        LinkTrial.RunAsync(3, LinkTrial.BatchOfThree(LinkFault.Drop, batch));
}
