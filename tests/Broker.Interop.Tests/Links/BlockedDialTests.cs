using Broker.Chaos.Network;
using Xunit;

namespace Broker.Interop.Tests.Links;

/// <summary>Brokers that cannot be dialed, as behind a wrong firewall rule.</summary>
public sealed class BlockedDialTests
{
    public static TheoryData<int> Batches => LinkTrial.BatchesOfThree(LinkFault.Dial);

    [Theory]
    [MemberData(nameof(Batches))]
    [Trait("Tier", "Full")]
    public Task A_healthy_majority_of_three_keeps_serving_whichever_brokers_cannot_dial_each_other(int batch) =>
        LinkTrial.RunAsync(3, LinkTrial.BatchOfThree(LinkFault.Dial, batch));
}
