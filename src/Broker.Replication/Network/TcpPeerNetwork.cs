using System.Net;
using System.Net.Sockets;
using Broker.Model;

namespace Broker.Replication;

/// <summary>Peer connections over TCP.</summary>
internal sealed class TcpPeerNetwork : IPeerNetwork
{
    private const int Backlog = 512;

    private readonly TcpConnector _connector = new(Dns.GetHostAddressesAsync);

    public async ValueTask<IPeerConnection> ConnectAsync(HostAndPort address, CancellationToken token)
    {
        try
        {
            return new TcpPeerConnection(await _connector.ConnectAsync(address, token), address.ToString());
        }
        catch (SocketException failure)
        {
            throw failure.ToPeerError(address.ToString());
        }
    }

    public IPeerListener Listen(HostAndPort bind)
    {
        try
        {
            Socket socket = ListenSockets.Bind(bind);
            try
            {
                socket.Listen(Backlog);
                return new TcpPeerListener(socket, bind with { Port = ((IPEndPoint)socket.LocalEndPoint!).Port });
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        }
        catch (SocketException failure)
        {
            throw new PeerConnectionException(
                PeerConnectionError.Unreachable,
                $"The peer listener can't bind {bind}: {ListenSockets.Explain(failure)}.",
                failure);
        }
    }
}
