using Broker.Chaos.Network;
using Xunit;

namespace Broker.Chaos.Tests.Network;

public sealed class LinkGateTests
{
    [Fact]
    public async Task Traffic_on_a_broken_link_is_counted_once_and_waits_until_the_link_heals()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        (Link broken, Link reverse, LinkCounts traffic) = (new(1, 2), new(2, 1), new(Bytes: 10));
        LinkGate gate = new();
        gate.Cut([broken], LinkFault.Drop);

        Task held = gate.PassAsync(broken, broken, traffic, token);
        await gate.PassAsync(reverse, broken, traffic, token);
        gate.Cut([broken, new Link(3, 1)], LinkFault.Drop);
        Assert.False(held.IsCompleted);

        gate.Cut([], LinkFault.Drop);
        await held;
        Assert.Equal(traffic, gate.Count([broken, reverse], LinkFault.Drop));
    }
}
