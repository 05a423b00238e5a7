using Broker.Model;
using MessagePack;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Replication.Tests.Mesh;

public sealed class PeerVersionsTests
{
    private static readonly PeerIdentity Old =
        new(MeshUnderTest.Cluster, new(2), Incarnation.New(new(1)), ProcessIncarnation.New(new(2)));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_old_peer_is_noticed_and_refused_only_on_request(bool refuses)
    {
        await using var listener = new MeshUnderTest(1);
        listener.Mesh.Versions.RefusesOldPeers = refuses;

        await using IPeerConnection connection =
            await new TcpPeerNetwork().ConnectAsync(listener.Address.Address, Token);
        var frames = new HandshakeFrames(connection, new PeerFramePool(), Token);
        Handshake.Hello hello = new(Old, new(1), PeerLane.Main, PeerVersions.First, PeerVersions.First);
        await frames.SendAsync(PeerFrameKind.Hello, Handshake.WriteHello(hello), []);
        Handshake.Welcome welcome = Handshake.ReadWelcome(await frames.ReceiveAsync(), "");

        Assert.Equal((PeerVersions.First, refuses), (welcome.Version, welcome.Refusal is not null));
        Assert.Equal([Old.Broker], listener.Mesh.OldPeers);
    }

    [Theory]
    [InlineData(PeerVersions.First, 4)]
    [InlineData(PeerVersions.Newest, 5)]
    public void Only_a_peer_of_this_release_gets_the_field_with_a_refusals_reason(int version, int fields)
    {
        string? text = version == PeerVersions.First ? Handshake.Twin(Old, Old with { Process = default }) : "no";
        byte[] bytes = Handshake.WriteWelcome(new(Old, version, text, RefusalReason.CopiedDirectory, [1, 2]));

        Handshake.Welcome read = Handshake.ReadWelcome(new(PeerFrameKind.Welcome, bytes, []), "");

        Assert.Equal(fields, new MessagePackReader(bytes).ReadArrayHeader());
        Assert.Equal(RefusalReason.CopiedDirectory, read.Reason);
        Assert.Equal([1, 2], read.History);
    }

    [Fact]
    public async Task Brokers_of_this_release_connect_whether_or_not_they_refuse_old_peers()
    {
        await using MeshUnderTest one = new(1), two = new(2), three = new(3);
        one.Mesh.Versions.RefusesOldPeers = two.Mesh.Versions.RefusesOldPeers = true;

        await MeshUnderTest.Connect(one, two, three);

        Assert.All([one, two, three], each => Assert.Empty(each.Mesh.OldPeers));
    }

    [Fact]
    public void An_old_peer_counts_while_it_redials_or_has_a_session_and_until_it_is_upgraded()
    {
        var time = new FakeTimeProvider();
        var versions = new PeerVersions(TimeSpan.FromSeconds(5), time);

        versions.Observe(Old, PeerVersions.First);
        time.Advance(TimeSpan.FromSeconds(4));
        Assert.Equal([Old.Broker], versions.OldPeers(_ => null));

        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Empty(versions.OldPeers(_ => null));
        Assert.Equal([Old.Broker], versions.OldPeers(_ => Old));

        versions.Observe(Old, PeerVersions.First);
        versions.Observe(Old with { Process = ProcessIncarnation.New(new(3)) }, PeerVersions.Newest);
        Assert.Empty(versions.OldPeers(_ => null));
    }
}
