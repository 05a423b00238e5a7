using Broker.Chaos.Network;
using Broker.Chaos.Sweeps;
using Xunit;

namespace Broker.Interop.Tests.Links;

/// <summary>Brokers that cannot be dialed, as behind a wrong firewall rule.</summary>
public sealed class BlockedDialTests
{
    [Fact]
    [Trait("Tier", "Full")]
    public Task A_healthy_majority_of_three_keeps_serving_whichever_brokers_cannot_dial_each_other() =>
        LinkTrial.RunAsync(3, Enumerable.Range(0, 64).Select(number => LinkPattern.OfThree(LinkFault.Dial, number)));
}
