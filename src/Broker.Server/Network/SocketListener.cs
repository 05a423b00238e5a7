using System.Net;
using System.Net.Sockets;
using Broker.Model;
using Broker.Replication;

namespace Broker.Server.Network;

/// <summary>Listens on a TCP socket.</summary>
internal sealed class SocketListener : IClientListener
{
    private const int Backlog = 1024;

    // Linux's SOL_SOCKET and SO_REUSEADDR. .NET's own option would also set SO_REUSEPORT.
    private const int SocketLevel = 1;
    private const int ReuseAddress = 2;

    private readonly Socket _socket;
    private readonly string _name;
    private bool _isListening;

    private SocketListener(Socket socket, string name, HostAndPort bind)
    {
        (_socket, _name) = (socket, name);
        BoundAddress = bind with { Port = ((IPEndPoint)socket.LocalEndPoint!).Port };
    }

    public HostAndPort BoundAddress { get; }

    /// <exception cref="ListenerException">The address is in use or not local.</exception>
    public static SocketListener Listen(string name, HostAndPort bind)
    {
        SocketListener listener = Bind(name, bind);
        listener.BeginListening();
        return listener;
    }

    /// <summary>
    /// Holds the address, and refuses connections until the first <see cref="AcceptAsync"/>. The kernel would otherwise
    /// accept the clients of a starting broker, which then wait instead of trying another one.
    /// </summary>
    /// <exception cref="ListenerException">The address is in use or not local.</exception>
    internal static SocketListener Bind(string name, HostAndPort bind)
    {
        try
        {
            // Some Linux versions remember that a port's first socket allowed reuse, even if it forbids it later.
            var listener = new SocketListener(ListenSockets.BindWithoutReuse(bind), name, bind);
            listener.AllowReuse(false);
            return listener;
        }
        catch (SocketException refused)
        {
            throw Failure(name, bind, refused);
        }
    }

    public async ValueTask<IClientTransport?> AcceptAsync()
    {
        try
        {
            if (!_isListening)
                BeginListening();
            Socket client = await _socket.AcceptAsync();
            client.NoDelay = true;
            return new SocketTransport(client);
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
        catch (SocketException ended) when (ended.SocketErrorCode is SocketError.OperationAborted)
        {
            return null;
        }
        catch (SocketException failed)
        {
            throw new ClientLostException($"Cannot accept a connection: {failed.SocketErrorCode}.", failed);
        }
    }

    public void Dispose() => _socket.Dispose();

    private static ListenerException Failure(string name, HostAndPort bind, SocketException cause) =>
        new($"Listener {name} cannot bind {bind}: {ListenSockets.Explain(cause)}.", cause);

    private void BeginListening()
    {
        try
        {
            AllowReuse(true);
            _socket.Listen(Backlog);
            _isListening = true;
        }
        catch (SocketException refused)
        {
            _socket.Dispose();
            throw Failure(_name, BoundAddress, refused);
        }
    }

    // On Linux, a second socket can bind the address until this one listens, unless this one forbids reuse. Listening
    // needs reuse, because the previous process may have left connections in TIME_WAIT.
    private void AllowReuse(bool isAllowed)
    {
        if (OperatingSystem.IsLinux())
            _socket.SetRawSocketOption(SocketLevel, ReuseAddress, BitConverter.GetBytes(isAllowed ? 1 : 0));
    }
}
