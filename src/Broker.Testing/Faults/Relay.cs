using System.Net.Sockets;
using Broker.Model;
using Broker.Server.Network;

namespace Broker.Testing.Faults;

/// <summary>Forwards the connections of a listener to a server. Each ends when either side closes it.</summary>
internal sealed class Relay(IClientListener listener) : IAsyncDisposable
{
    private const int BufferBytes = 32 << 10;

    private Task _accepting = Task.CompletedTask;

    public void Start(HostAndPort server) => _accepting = AcceptAsync(server);

    public async ValueTask DisposeAsync()
    {
        listener.Dispose();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task AcceptAsync(HostAndPort server)
    {
        while (await listener.AcceptAsync().ConfigureAwait(false) is { } client)
            _ = ForwardAsync(client, server);
    }

    private static async Task ForwardAsync(IClientTransport client, HostAndPort address)
    {
        using (client)
        {
            using var server = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            Task connected = server.ConnectAsync(address.Host, address.Port);
            await connected.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Task requests = CopyRequestsAsync(client, server), responses = CopyResponsesAsync(server, client);
            await Task.WhenAny(requests, responses).ConfigureAwait(false);
            if (responses.IsCompletedSuccessfully)
                client.BeginLast();
            client.Abort();
            server.Close();
            await Task.WhenAll(requests, responses).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task CopyRequestsAsync(IClientTransport client, Socket server)
    {
        byte[] buffer = new byte[BufferBytes];
        while (await client.ReceiveAsync(buffer).ConfigureAwait(false) is > 0 and int count)
        {
            // A server that rejects a request may close before it has read all of it. Its response must still arrive.
            Task sent = server.SendAsync(new ArraySegment<byte>(buffer, 0, count));
            await sent.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task CopyResponsesAsync(Socket server, IClientTransport client)
    {
        byte[] buffer = new byte[BufferBytes];
        while (await server.ReceiveAsync(buffer.AsMemory()).ConfigureAwait(false) is > 0 and int count)
            await client.SendAsync([buffer[..count]]).ConfigureAwait(false);
    }
}
