using System.Net;
using System.Net.Sockets;
using Broker.Model;

namespace Broker.Chaos.Network;

/// <summary>Loopback listeners whose connections are each served by a delegate, until all are disposed.</summary>
internal sealed class ProxyListeners : IAsyncDisposable
{
    private readonly List<TcpListener> _listeners = [];
    private readonly List<Task> _accepting = [];
    private readonly CancellationTokenSource _closing = new();

    public static HostAndPort Local(int port) => new("127.0.0.1", port);

    /// <summary>Whether a failure only means that a connection has ended or was refused.</summary>
    public static bool IsDisconnect(Exception failure) =>
        failure is IOException or SocketException or ObjectDisposedException or OperationCanceledException;

    /// <summary>Listens on a free port. A connection is closed when <paramref name="serve"/> ends.</summary>
    public HostAndPort Listen(Func<TcpClient, CancellationToken, Task> serve)
    {
        TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        _listeners.Add(listener);
        _accepting.Add(AcceptAsync(listener, serve, _closing.Token));
        return Local(((IPEndPoint)listener.LocalEndpoint).Port);
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        await Task.WhenAll(_accepting);
        foreach (TcpListener listener in _listeners)
            listener.Dispose();
        _closing.Dispose();
    }

    private static async Task AcceptAsync(
        TcpListener listener, Func<TcpClient, CancellationToken, Task> serve, CancellationToken closing)
    {
        while (!closing.IsCancellationRequested)
        {
            try
            {
                _ = ServeAsync(await listener.AcceptTcpClientAsync(closing), serve, closing);
            }
            catch (Exception failure) when (IsDisconnect(failure))
            {
                // Closing, or the caller disconnected before it was accepted.
            }
        }
    }

    private static async Task ServeAsync(
        TcpClient caller, Func<TcpClient, CancellationToken, Task> serve, CancellationToken closing)
    {
        using (caller)
        {
            try
            {
                caller.NoDelay = true;
                await serve(caller, closing);
            }
            catch (Exception failure) when (IsDisconnect(failure))
            {
                // The broker is down, or one side has disconnected.
            }
        }
    }
}
