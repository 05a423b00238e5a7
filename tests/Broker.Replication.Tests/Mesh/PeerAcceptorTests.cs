using Xunit;

namespace Broker.Replication.Tests.Mesh;

public sealed class PeerAcceptorTests
{
    [Fact]
    public async Task An_abandoned_connection_that_is_accepted_late_leaves_the_link_two_way()
    {
        await using var one = new MeshUnderTest(1);
        await using var two = new MeshUnderTest(2);
        await MeshUnderTest.Connect(one, two);
        await Eventually.BecomesTrue(() => Inbound() is not null);
        PeerActivity? live = Inbound();

        (IPeerConnection late, _) = await new PeerDialer(one.Mesh.Context).DialAsync(
            two.Address.Broker, two.Address.Address, PeerLane.Main, TestContext.Current.CancellationToken);
        await Eventually.BecomesTrue(() => Inbound() != live);
        PeerActivity? abandoned = Inbound();
        await late.DisposeAsync();
        await Eventually.BecomesTrue(() => Inbound() != abandoned);

        Assert.True(two.Mesh.Topology.LinkWith(one.Address.Broker)?.IsTwoWay);

        PeerActivity? Inbound() => two.Mesh.Context.Inbound.GetValueOrDefault(one.Address.Broker);
    }
}
