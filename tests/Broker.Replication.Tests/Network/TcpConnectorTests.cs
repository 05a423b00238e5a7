using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Broker.Model;
using Broker.Storage;
using Xunit;

namespace Broker.Replication.Tests.Network;

public sealed class TcpConnectorTests : IDisposable
{
    private static readonly IPAddress Live = IPAddress.Loopback;
    private static readonly IPAddress Dead = IPAddress.Parse("127.0.0.2");

    private readonly Socket _live = ListenSockets.Bind(new HostAndPort($"{Live}", 0));
    private readonly Socket _dead;
    private readonly HostAndPort _peer;
    private readonly TcpConnector _connector;
    private Task<IPAddress[]> _lookup = Failure(SocketError.HostNotFound);

    public TcpConnectorTests()
    {
        _live.Listen();
        _peer = new HostAndPort("peer", ((IPEndPoint)_live.LocalEndPoint!).Port);
        _dead = ListenSockets.Bind(_peer with { Host = $"{Dead}" });
        _connector = new TcpConnector(_ => _lookup);
    }

    [Fact]
    public async Task A_name_is_resolved_for_each_connection_and_survives_a_name_server_outage()
    {
        Assert.Equal(SocketError.HostNotFound, await FailAsync());
        _lookup = Task.FromResult<IPAddress[]>([Dead, Dead]);
        Assert.Equal(SocketError.ConnectionRefused, await FailAsync());
        _lookup = Task.FromResult<IPAddress[]>([Dead, Live, Dead]);
        await ConnectAsync();
        _lookup = Failure(SocketError.TryAgain);
        await ConnectAsync();
        _lookup = new TaskCompletionSource<IPAddress[]>().Task;
        await ConnectAsync();
    }

    [Fact]
    public async Task An_address_that_never_responds_does_not_hide_the_next_one()
    {
        // Linux drops connection requests while the backlog is full.
        _dead.Listen(0);
        using var filler = new TcpClient();
        await filler.ConnectAsync(Dead, _peer.Port, TestContext.Current.CancellationToken);
        _lookup = Task.FromResult<IPAddress[]>([Dead, Live]);

        await ConnectAsync();
    }

    [Fact]
    public async Task No_poller_keeps_watching_a_connected_socket()
    {
        Assert.SkipWhen(HostPlatform.UsesPortableIo, "Portable I/O uses the runtime's poller.");
        _lookup = Task.FromResult<IPAddress[]>([Live]);

        using Socket socket = await _connector.ConnectAsync(_peer, TestContext.Current.CancellationToken);

        // An epoll instance lists the inode of each file that it watches.
        long inode = long.Parse(
            File.ReadLines($"/proc/self/fdinfo/{socket.Handle}").Single(line => line.Contains("ino:"))[4..],
            CultureInfo.InvariantCulture);
        Assert.True(socket.Connected);
        Assert.DoesNotContain(
            Directory.GetFiles("/proc/self/fdinfo").Select(ReadIfOpen), info => info.Contains($" ino:{inode:x} "));

        static string ReadIfOpen(string path)
        {
            try
            {
                return File.ReadAllText(path);
            }
            catch (IOException)
            {
                return "";
            }
        }
    }

    public void Dispose()
    {
        _live.Dispose();
        _dead.Dispose();
    }

    private static Task<IPAddress[]> Failure(SocketError error) =>
        Task.FromException<IPAddress[]>(new SocketException((int)error));

    private async Task<SocketError> FailAsync() =>
        (await Assert.ThrowsAsync<SocketException>(ConnectAsync)).SocketErrorCode;

    private async Task ConnectAsync()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using Socket socket = await _connector.ConnectAsync(_peer, timeout.Token);
        Assert.Equal(_live.LocalEndPoint, socket.RemoteEndPoint);
        Assert.NotEqual(0, socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
    }
}
