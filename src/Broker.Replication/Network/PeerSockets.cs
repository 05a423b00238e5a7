using System.Net.Sockets;

namespace Broker.Replication;

/// <summary>The socket options of connections between brokers.</summary>
internal static class PeerSockets
{
    private const int KeepAliveSeconds = 15;

    /// <summary>Keepalive probes end the half-open connections that carry no pings, such as relayed tunnels.</summary>
    public static void Configure(Socket socket)
    {
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, KeepAliveSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, KeepAliveSeconds);
    }
}
