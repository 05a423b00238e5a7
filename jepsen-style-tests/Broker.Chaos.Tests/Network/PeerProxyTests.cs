using System.Net;
using System.Net.Sockets;
using Broker.Chaos.Clusters;
using Broker.Chaos.Network;
using Xunit;

namespace Broker.Chaos.Tests.Network;

/// <summary>This process is broker 1, and dials broker 2 through the proxy.</summary>
public sealed class PeerProxyTests : IAsyncDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly Link Forward = new(1, 2);
    private static readonly Link Back = new(2, 1);

    private readonly CancellationTokenSource _timeout = new(Limit);
    private readonly PeerProxy _proxy = new();
    private readonly ProxyListeners _listeners = new();
    private readonly TcpListener _broker = new(IPAddress.Loopback, 0);
    private readonly int _port;

    public PeerProxyTests()
    {
        _broker.Start();
        _proxy.Track(1, Environment.ProcessId);
        int port = ((IPEndPoint)_broker.LocalEndpoint).Port;
        _port = _listeners.Listen((caller, closing) => _proxy.RelayAsync(caller, 2, port, closing)).Port;
    }

    public async ValueTask DisposeAsync()
    {
        await _listeners.DisposeAsync();
        _broker.Dispose();
        _timeout.Dispose();
    }

    [Fact]
    public async Task A_dropped_direction_holds_its_bytes_until_it_is_healed()
    {
        using TcpClient caller = await DialAsync(), called = await AcceptAsync();
        _proxy.Cut([Forward], LinkFault.Drop);

        Task held = TransferAsync(caller, called, 3);
        await UntilCountedAsync(LinkFault.Drop, new(Bytes: 3));
        await TransferAsync(called, caller, 5);

        Assert.False(held.IsCompleted);
        _proxy.Cut([], LinkFault.Drop);
        await held;
    }

    [Fact]
    public async Task A_blocked_dial_holds_new_connections_and_the_responses_of_open_ones()
    {
        using TcpClient caller = await DialAsync(), called = await AcceptAsync();
        _proxy.Cut([Forward], LinkFault.Dial);

        Task held = TransferAsync(called, caller, 3);
        using TcpClient second = await DialAsync();
        await UntilCountedAsync(LinkFault.Dial, new(Connections: 1, Bytes: 3));

        Assert.False(held.IsCompleted || _broker.Pending());
        _proxy.Cut([], LinkFault.Dial);
        await held;
        using TcpClient admitted = await AcceptAsync();
        await TransferAsync(second, admitted, 3);
    }

    [Fact]
    public async Task A_blocked_dial_spares_the_connections_of_the_other_broker()
    {
        _proxy.Cut([Back], LinkFault.Dial);

        using TcpClient caller = await DialAsync(), called = await AcceptAsync();
        await TransferAsync(caller, called, 3);
        await TransferAsync(called, caller, 3);

        Assert.Equal(default, _proxy.Count([Forward, Back], LinkFault.Dial));
    }

    [Fact]
    public async Task A_slow_dial_closes_open_connections_and_admits_new_ones()
    {
        using TcpClient old = await DialAsync(), accepted = await AcceptAsync();
        await TransferAsync(old, accepted, 3);

        _proxy.Cut([Forward], LinkFault.SlowDial);

        Assert.True(await IsClosedAsync(old));
        using TcpClient caller = await DialAsync(), called = await AcceptAsync();
        await TransferAsync(caller, called, 3);
        Assert.Equal(new(Connections: 1), _proxy.Count([Forward], LinkFault.SlowDial));
    }

    [Fact]
    public async Task Delayed_bytes_arrive_in_order_even_beyond_the_buffer()
    {
        using TcpClient caller = await DialAsync(), called = await AcceptAsync();
        _proxy.Cut([Forward], LinkFault.Delay);

        await TransferAsync(caller, called, 6 << 20);

        Assert.Equal(new(Bytes: 6 << 20), _proxy.Count([Forward], LinkFault.Delay));
    }

    [Fact]
    public async Task An_unknown_caller_is_disconnected()
    {
        _proxy.Track(1, int.MaxValue);

        using TcpClient caller = await DialAsync();

        Assert.True(await IsClosedAsync(caller));
        Assert.False(_broker.Pending());
    }

    private async Task<TcpClient> DialAsync()
    {
        TcpClient caller = new();
        await caller.ConnectAsync(IPAddress.Loopback, _port, _timeout.Token);
        return caller;
    }

    private ValueTask<TcpClient> AcceptAsync() => _broker.AcceptTcpClientAsync(_timeout.Token);

    private async Task<bool> IsClosedAsync(TcpClient client) =>
        await client.GetStream().ReadAsync(new byte[1], _timeout.Token) == 0;

    private async Task TransferAsync(TcpClient from, TcpClient to, int bytes)
    {
        byte[] sent = new byte[bytes], received = new byte[bytes];
        new Random(bytes).NextBytes(sent);
        await Task.WhenAll(
            from.GetStream().WriteAsync(sent, _timeout.Token).AsTask(),
            to.GetStream().ReadExactlyAsync(received, _timeout.Token).AsTask());
        Assert.True(sent.AsSpan().SequenceEqual(received));
    }

    private Task UntilCountedAsync(LinkFault fault, LinkCounts counts) => Deadline.UntilAsync(
        $"{counts}", Limit, () => Task.FromResult(_proxy.Count([Forward], fault) == counts), _timeout.Token);
}
