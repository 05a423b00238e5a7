using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Replication.Tests.Mesh;

/// <summary>The clocks stand still, so only the test ends a ping interval.</summary>
public sealed class PeerLinksTests : IAsyncLifetime
{
    private const int Frequent = 16;

    private readonly MeshUnderTest _peer = new(2, time: new FakeTimeProvider());
    private readonly PeerLinks _links;

    public PeerLinksTests()
    {
        var context = new PeerMeshContext(
            new PeerIdentity(MeshUnderTest.Cluster, new(1), default, default),
            new PeerMeshOptions { AppendConnections = 2, FrequentAppends = Frequent, MaxIdleIntervals = 3 },
            new PeerMeshEnvironment(new TcpPeerNetwork(), new FakeTimeProvider(), new(1), NullLoggerFactory.Instance));
        _links = new PeerLinks(context, new RecordingObserver(), _peer.Address);
    }

    public async ValueTask InitializeAsync()
    {
        _links.Start();
        await Eventually.BecomesTrue(() => _links.Main.Channel is not null);
    }

    public async ValueTask DisposeAsync()
    {
        await _links.StopAsync();
        await _peer.DisposeAsync();
    }

    [Fact]
    public async Task Small_appends_spread_while_they_are_frequent_even_if_one_connection_is_lost()
    {
        Assert.False(SpreadsAfter(_links.Main.Channel!, Frequent - 1));
        Assert.True(SpreadsAfter(_links.Main.Channel!, Frequent));
        PeerChannel first = await OpenAsync(0, areLarge: false), second = await OpenAsync(1, areLarge: false);
        Assert.NotSame(first, second);
        Assert.Same(first, await OpenAsync(2, areLarge: false));
        Assert.True(SpreadsAfter(first, 100));

        await first.CloseAsync();
        await Eventually.BecomesTrue(() => _links.OpenAppends(0, areLarge: false) != first);

        Assert.True(SpreadsAfter(second, 2));
        Assert.False(SpreadsAfter(second, 1));
        Assert.Null(_links.OpenAppends(1, areLarge: false));
    }

    [Fact]
    public async Task An_idle_connection_closes_and_opens_again_on_demand()
    {
        PeerChannel idle = await OpenAsync(0, areLarge: true), busy = await OpenAsync(1, areLarge: true);

        for (int i = 0; i < 3; i++)
            Assert.False(SpreadsAfter(busy, Frequent));

        Assert.Equal((true, false), (idle.IsClosed, busy.IsClosed));
        Assert.NotSame(idle, await OpenAsync(0, areLarge: true));
    }

    [Fact]
    public async Task Urgent_calls_get_their_own_connection_and_use_the_bulk_one_while_that_is_down()
    {
        Assert.Same(_links.Bulk, _links.OpenUrgent());
        await Eventually.BecomesTrue(() => _links.OpenUrgent() != _links.Bulk);
        PeerChannel?[] others = [null, _links.Main.Channel, _links.Bulk.Channel, await OpenAsync(0, areLarge: true)];
        Assert.DoesNotContain(_links.OpenUrgent().Channel, others);

        await _peer.DisposeAsync();

        await Eventually.BecomesTrue(() => _links.OpenUrgent() == _links.Bulk);
    }

    private async Task<PeerChannel> OpenAsync(int sender, bool areLarge)
    {
        await Eventually.BecomesTrue(() => _links.OpenAppends(sender, areLarge) is not null);
        return _links.OpenAppends(sender, areLarge)!;
    }

    private bool SpreadsAfter(PeerChannel channel, int appends)
    {
        for (int i = 0; i < appends; i++)
            Assert.True(channel.TrySend(new PeerFrame().Begin(PeerFrameKind.Entries).Seal(), isData: true));
        _links.Ping();
        return _links.SpreadsSmallAppends;
    }
}
