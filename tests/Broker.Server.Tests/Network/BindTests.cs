using System.Net.Sockets;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Http;
using Broker.Server.Network;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Network;

public sealed class BindTests
{
    public static TheoryData<string, string> Binds =>
    [
        ("0.0.0.0", "127.0.0.1"), ("*", "127.0.0.1"), ("::", "127.0.0.1"), ("localhost", "127.0.0.1"),
        .. HasIPv6Loopback ? [("*", "::1"), ("::", "::1"), ("::1", "::1")] : Array.Empty<(string, string)>(),
    ];

    private static bool HasIPv6Loopback =>
        File.Exists("/proc/net/if_inet6") && File.ReadLines("/proc/net/if_inet6").Any();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Binds))]
    public async Task Every_listener_accepts_connections(string host, string client)
    {
        var bind = new HostAndPort(host, 0);
        using SocketListener kafka = SocketListener.Listen("client", bind);
        await using IPeerListener peer = new TcpPeerNetwork().Listen(bind);
        await using HttpServer http = await StartHttpAsync(bind);

        foreach (HostAndPort bound in (HostAndPort[])[kafka.BoundAddress, peer.Address, http.BoundAddress])
        {
            using var connection = new TcpClient();
            await connection.ConnectAsync(client, bound.Port, Token);
        }

        using IClientTransport? accepted = await kafka.AcceptAsync();
        Assert.Equal(client, accepted!.RemoteAddress);
    }

    [Fact]
    public async Task Every_listener_explains_a_failed_bind()
    {
        using SocketListener taken = SocketListener.Listen("client", new HostAndPort("127.0.0.1", 0));
        (HostAndPort, string)[] cases =
        [
            (taken.BoundAddress, "already in use"),
            (new HostAndPort("203.0.113.77", 0), "not an address of this machine"),
            (new HostAndPort(new string('x', 300), 0), "does not resolve"),
        ];
        foreach ((HostAndPort bind, string cause) in cases)
        {
            Exception[] failures =
            [
                Assert.Throws<ListenerException>(() => SocketListener.Listen("client", bind)),
                Assert.Throws<PeerConnectionException>(() => new TcpPeerNetwork().Listen(bind)),
                await Assert.ThrowsAsync<ListenerException>(() => StartHttpAsync(bind)),
            ];
            Assert.All(failures, failure => Assert.Contains(cause, failure.Message, StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task A_bound_listener_holds_its_port_and_refuses_clients_until_it_accepts()
    {
        using SocketListener listener = SocketListener.Bind("client", new HostAndPort("127.0.0.1", 0));
        (HostAndPort address, int port) = (listener.BoundAddress, listener.BoundAddress.Port);
        using TcpClient early = new(), late = new();

        Assert.Throws<ListenerException>(() => SocketListener.Bind("other", address));
        var refused = await Assert.ThrowsAsync<SocketException>(
            async () => await early.ConnectAsync(address.Host, port, Token));
        Assert.Equal(SocketError.ConnectionRefused, refused.SocketErrorCode);

        ValueTask<IClientTransport?> accepting = listener.AcceptAsync();
        await late.ConnectAsync(address.Host, port, Token);
        (await accepting)!.Dispose();

        // The connection that the broker has closed must not keep the next process from listening.
        listener.Dispose();
        using SocketListener next = SocketListener.Bind("client", address);
        Assert.Throws<ListenerException>(() => SocketListener.Bind("other", address));

        using TcpClient last = new();
        ValueTask<IClientTransport?> acceptingLast = next.AcceptAsync();
        await last.ConnectAsync(address.Host, port, Token);
        (await acceptingLast)!.Dispose();
    }

    private static Task<HttpServer> StartHttpAsync(HostAndPort bind) =>
        HttpServer.StartAsync(bind, () => true, NullLoggerFactory.Instance, Token);
}
