using System.Net;
using System.Net.Sockets;
using Broker.Chaos.Network;
using Broker.Chaos.Programs.Traffic;
using Xunit;

namespace Broker.Chaos.Tests.Programs.Traffic;

/// <summary>Each test plays both the program and the broker, with the proxy between them.</summary>
public abstract class ProxyFixture : IAsyncLifetime
{
    protected static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly CancellationTokenSource _timeout = new(Limit);
    private readonly ProxyListeners _proxy = new();

    protected Stream Client { get; private set; } = Stream.Null;

    protected Stream Server { get; private set; } = Stream.Null;

    protected CancellationToken Token => _timeout.Token;

    private protected ProgramTraffic Traffic { get; } = new(_ => Task.FromResult(1), () => 0);

    private protected virtual ClientProtocol Protocol => ClientProtocol.Kafka;

    public virtual async ValueTask InitializeAsync()
    {
        using TcpListener broker = new(IPAddress.Loopback, 0);
        broker.Start();
        Stream upstream = await ConnectAsync(((IPEndPoint)broker.LocalEndpoint).Port);
        Server = (await broker.AcceptTcpClientAsync(Token)).GetStream();
        Client = await ConnectAsync(_proxy.Listen(async (caller, closing) =>
        {
            ProxiedConnection connection = new(caller.GetStream(), upstream, default, () => false);
            await using (upstream)
                await Traffic.ForwardAsync(connection with { Protocol = Protocol }, closing);
        }).Port);
    }

    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync();
        await Client.DisposeAsync();
        await Server.DisposeAsync();
        _timeout.Dispose();
        GC.SuppressFinalize(this);
    }

    protected async Task<byte[]> ReadAsync(Stream stream, int count)
    {
        byte[] bytes = new byte[count];
        await stream.ReadExactlyAsync(bytes, Token);
        return bytes;
    }

    protected async Task ExpectAsync(Stream stream, byte[] bytes) =>
        Assert.Equal(bytes, await ReadAsync(stream, bytes.Length));

    /// <summary>Sends bytes from one side, and checks that they reach the other unchanged.</summary>
    protected async Task PassAsync(Stream from, byte[] bytes)
    {
        await from.WriteAsync(bytes, Token);
        await ExpectAsync(from == Client ? Server : Client, bytes);
    }

    protected string StepsOf(long id) =>
        string.Join(' ', Traffic.Trail.Find(id, 0)!.Value.Events.Select(each => each.Step));

    private async Task<Stream> ConnectAsync(int port)
    {
        TcpClient client = new() { NoDelay = true };
        await client.ConnectAsync(IPAddress.Loopback, port, Token);
        return client.GetStream();
    }
}
