using Broker.Model;
using Broker.Replication;
using Xunit;
using static Broker.Server.Tests.Security.Peers.SecuredMesh;

namespace Broker.Server.Tests.Security.Peers;

public sealed class PeerHandshakeTests
{
    private const string Old = "peer.secret=old-0123456789abcdef";
    private const string New = "peer.secret=new-0123456789abcdef";
    private const string Both = Old + ",new-0123456789abcdef";
    private const string Migrating = Old + " peer.secret.migration=true";
    private const int Voter = 2;
    private const int Unknown = 4;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Old, Unknown, Old, true)]
    [InlineData(Old, Unknown, Both, true)]
    [InlineData(Both, Unknown, New, true)]
    [InlineData(Old, Unknown, Migrating, true)]
    [InlineData(Old, Voter, New, false)]
    [InlineData(Old, Voter, "", false)]
    [InlineData(Migrating, Voter, "", true)]
    [InlineData(Migrating, Unknown, "", false)]
    [InlineData(Sasl, Voter, "", true)]
    [InlineData(Sasl, Unknown, Sasl, false)]
    [InlineData(Password + "a", Unknown, Password + "a", true)]
    [InlineData(Password + "a", Unknown, Password + "b", false)]
    [InlineData(Password + "a " + Old, Voter, Password + "a", false)]
    public async Task Every_lane_is_checked_in_both_directions(string own, int id, string other, bool connects)
    {
        await using SecuredMesh first = new(1, own), second = new(id, other);

        // The routing lane also needs a cluster id, so the next test covers it.
        Exception?[] failures = await Task.WhenAll(Enum.GetValues<PeerLane>()
            .Where(lane => lane != PeerLane.Routing)
            .SelectMany(lane => new[] { DialAsync(first, second, lane), DialAsync(second, first, lane) }));

        if (connects)
        {
            Assert.All(failures, Assert.Null);
            return;
        }

        Assert.All(failures, failure => Assert.Contains("peer authentication failed", failure?.Message));
        Assert.Empty(first.ObservedClusters);
    }

    [Theory]
    [InlineData(Old, true)]
    [InlineData(New, false)]
    [InlineData("", false)]
    public async Task A_routing_lane_needs_the_secret_as_well_as_the_cluster_id(string other, bool connects)
    {
        await using SecuredMesh first = new(1, Old), second = new(Voter, other);
        first.Mesh.AcceptRoutingLanes(_ => Task.CompletedTask);
        second.Mesh.AcceptRoutingLanes(_ => Task.CompletedTask);
        Assert.NotNull(await DialAsync(second, first, PeerLane.Routing));
        var cluster = new ClusterId(new Guid("11111111-1111-4111-8111-111111111111"));
        first.Mesh.SetClusterId(cluster);
        second.Mesh.SetClusterId(cluster);

        Exception?[] failures = await Task.WhenAll(
            DialAsync(first, second, PeerLane.Routing), DialAsync(second, first, PeerLane.Routing));

        if (connects)
            Assert.All(failures, Assert.Null);
        else
            Assert.All(failures, failure => Assert.Contains("peer authentication failed", failure?.Message));
    }

    [Fact]
    public async Task A_replayed_proof_is_rejected_and_gets_no_proof_or_incarnation_in_return()
    {
        await using SecuredMesh listener = new(1, Password + "pw"), dialer = new(Unknown, Password + "pw");
        byte[] hello = Handshake.WriteHello(
            new(dialer.Mesh.Self, new BrokerId(1), PeerLane.Main, PeerVersions.First, PeerVersions.Newest));
        byte[] nonce = new byte[PeerChallenge.NonceBytes];
        byte[]? proof = null;

        Assert.Null(Handshake.ReadWelcome(await ExchangeAsync(), "").Refusal);
        HandshakeFrame rejected = await ExchangeAsync();
        Assert.Empty(rejected.Payload);
        Assert.NotNull(Handshake.ReadWelcome(rejected, "").Refusal);
        Assert.Equal(default, Handshake.ReadWelcome(rejected, "").From.Incarnation);

        async Task<HandshakeFrame> ExchangeAsync()
        {
            await using IPeerConnection connection = await new TcpPeerNetwork().ConnectAsync(listener.Address, Token);
            var frames = new HandshakeFrames(connection, new PeerFramePool(), Token);
            await frames.SendAsync(PeerFrameKind.Hello, hello, nonce);
            HandshakeFrame challenge = await frames.ReceiveAsync();
            IReadOnlyList<byte[]> keys = dialer.Mesh.Context.Authenticator!.GetKeys();
            proof ??= new PeerChallenge(keys, [.. hello, .. nonce], challenge.Payload).ProveDialer();
            await frames.SendAsync(PeerFrameKind.Proof, [], proof);
            return await frames.ReceiveAsync();
        }
    }

    [Fact]
    public void A_proof_covers_the_role_and_both_identities()
    {
        byte[][] keys = [[1, 2, 3]];
        PeerChallenge dialer = new(keys, "hello"u8, "nonce"u8), listener = new(keys, "hello"u8, "nonce"u8);
        byte[] welcome = [7];

        Assert.False(new PeerChallenge(keys, "other"u8, "nonce"u8).VerifyDialer(dialer.ProveDialer()));
        Assert.False(listener.VerifyDialer(dialer.ProveDialer().AsSpan(0, 31)));
        Assert.False(dialer.VerifyListener(default, dialer.ProveDialer()));
        Assert.True(listener.VerifyDialer(dialer.ProveDialer()));
        Assert.True(dialer.VerifyListener(welcome, listener.ProveListener(welcome)));
        Assert.False(dialer.VerifyListener(welcome, listener.ProveListener([8])));
    }

    private static async Task<Exception?> DialAsync(SecuredMesh from, SecuredMesh to, PeerLane lane) =>
        await Record.ExceptionAsync(async () =>
        {
            var dialer = new PeerDialer(from.Mesh.Context);
            await (await dialer.DialAsync(to.Mesh.Self.Broker, to.Address, lane, Token)).Connection.DisposeAsync();
        });
}
