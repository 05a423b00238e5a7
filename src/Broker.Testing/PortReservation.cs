using System.Net;
using System.Net.Sockets;

namespace Broker.Testing;

/// <summary>
/// Free TCP ports that stay free while a broker is down. They lie below the ephemeral range, so no outgoing connection
/// takes one, and a UDP socket on the same number keeps the clusters of other test processes away.
/// </summary>
internal sealed class PortReservation : IDisposable
{
    private const int First = 10_000;
    private const int Count = 5_000;

    private readonly List<Socket> _markers = [];

    /// <exception cref="IOException">No port of the range is free.</exception>
    public int Next()
    {
        int start = Random.Shared.Next(Count);
        for (int step = 0; step < Count; step++)
        {
            int port = First + (start + step) % Count;
            if (TryReserve(new IPEndPoint(IPAddress.Loopback, port)))
                return port;
        }

        throw new IOException(
            $"No loopback port from {First} to {First + Count - 1} is free. Dispose unused clusters or set FirstPort.");
    }

    public void Dispose() => _markers.ForEach(marker => marker.Dispose());

    private bool TryReserve(IPEndPoint address)
    {
        using var probe = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        var marker = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            marker.Bind(address);
            probe.Bind(address);
            _markers.Add(marker);
            return true;
        }
        catch (SocketException)
        {
            marker.Dispose();
            return false;
        }
    }
}
