using System.Collections.Concurrent;
using Broker.Model;
using Xunit;

namespace Broker.Replication.Tests.Mesh;

/// <summary>Four brokers in a chain, in which each can dial only its neighbours.</summary>
public sealed class RelayTests : IAsyncLifetime
{
    private static readonly PeerMethod WhoCalls = new(1);

    private readonly Firewall[] _firewalls = [new(), new(), new(), new()];
    private readonly MeshUnderTest[] _chain;

    public RelayTests() => _chain = [.. _firewalls.Select((each, i) => new MeshUnderTest(i + 1, network: each))];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private PeerMesh First => _chain[0].Mesh;

    private PeerAddress Last => _chain[^1].Address;

    public async ValueTask InitializeAsync()
    {
        for (int i = 0; i < _chain.Length; i++)
        {
            foreach (MeshUnderTest far in _chain.Where((_, j) => Math.Abs(i - j) > 1))
                _firewalls[i].Rejected.Add(far.Address.Address);
        }

        foreach (MeshUnderTest each in _chain)
            each.Mesh.SetPeers([.. _chain.Select(other => other.Address)]);
        await Eventually.BecomesTrue(() => First.Topology.RelayedProcess(Last.Broker) == _chain[^1].Mesh.Self.Process);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (MeshUnderTest each in _chain)
            await each.DisposeAsync();
    }

    [Fact]
    public async Task Calls_and_tunnels_cross_the_chain_and_the_route_ends_with_its_target()
    {
        _chain[^1].Mesh.Handle(
            WhoCalls, (caller, body, _) => new((byte[])[(byte)caller.Broker.Value, .. body.Span]));
        _chain[^1].Mesh.AcceptTunnels((peer, stream) => _ = EchoAsync(stream));

        PeerLinkState link = First.Topology.LinkWith(Last.Broker)!;
        Assert.Equal((false, false, new BrokerId(2)), (link.Outbound, link.Inbound, link.Relay));
        Assert.Equal(PeerConnectionError.Refused, link.Failure!.Error);
        Assert.Equal([1, 7], (await CallAsync(WhoCalls)).Body.ToArray());
        Assert.Equal(PeerCallStatus.UnknownMethod, (await CallAsync(new PeerMethod(2))).Status);
        Assert.Equal(
            PeerCallStatus.Unavailable,
            (await First.CallDirectlyAsync(Last.Broker, WhoCalls, default, Eventually.Deadline, Token)).Status);
        await using (Stream tunnel = await First.OpenTunnelAsync(Last.Broker, Last.Address, Token))
        {
            byte[] sent = [.. Enumerable.Range(0, 30_000).Select(i => (byte)i)], received = new byte[sent.Length];
            await tunnel.WriteAsync(sent, Token);
            await tunnel.ReadExactlyAsync(received, Token);
            Assert.Equal(sent, received);
        }

        await Eventually.BecomesTrue(() => First.Topology.LinkWith(new BrokerId(2))!.RoundTrip is not null);
        await _chain[^1].DisposeAsync();
        await Eventually.BecomesTrue(() => _chain[..^1].All(
            each => each.Mesh.Topology.RelayedProcess(Last.Broker) is null));
        Assert.Equal(PeerCallStatus.Unavailable, (await CallAsync(WhoCalls)).Status);
    }

    private static async Task EchoAsync(Stream stream)
    {
        await using (stream)
            await stream.CopyToAsync(stream);
    }

    private ValueTask<PeerReply> CallAsync(PeerMethod method) =>
        First.CallAsync(Last.Broker, method, new byte[] { 7 }, Eventually.Deadline, Token);

    private sealed class Firewall : IPeerNetwork
    {
        private readonly TcpPeerNetwork _network = new();

        public ConcurrentBag<HostAndPort> Rejected { get; } = [];

        public ValueTask<IPeerConnection> ConnectAsync(HostAndPort address, CancellationToken token) =>
            Rejected.Contains(address)
                ? throw new PeerConnectionException(PeerConnectionError.Refused, $"{address}: refused")
                : _network.ConnectAsync(address, token);

        public IPeerListener Listen(HostAndPort bind) => _network.Listen(bind);
    }
}
