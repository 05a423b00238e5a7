using System.Net;
using System.Net.Sockets;
using Broker.Model;

namespace Broker.Replication;

/// <summary>Binds the sockets of the Kafka, peer and HTTP listeners, so that all accept the same addresses.</summary>
internal static class ListenSockets
{
    /// <summary>The name of this machine.</summary>
    public static string HostName => Dns.GetHostName();

    /// <summary>
    /// Returns a bound socket that the caller owns. <c>*</c> and <c>::</c> accept both IPv4 and IPv6. A host name binds
    /// the first of its addresses that belongs to this machine.
    /// </summary>
    /// <exception cref="SocketException">The name does not resolve, or the address is in use or not local.</exception>
    public static Socket Bind(HostAndPort bind) => Bind(bind, ProtocolType.Tcp);

    /// <summary>Like <see cref="Bind(HostAndPort)"/>, but sets SO_REUSEADDR only if it is needed.</summary>
    public static Socket BindWithoutReuse(HostAndPort bind)
    {
        try
        {
            // A stream socket is TCP by default, but .NET sets the option only if the protocol is named.
            return Bind(bind, ProtocolType.Unspecified);
        }
        catch (SocketException failure) when (failure.SocketErrorCode is SocketError.AddressAlreadyInUse)
        {
            // The previous process may have left connections in TIME_WAIT.
            return Bind(bind);
        }
    }

    /// <summary>The cause of a failed bind and its remedy, for an error message.</summary>
    public static string Explain(SocketException failure) => failure.SocketErrorCode switch
    {
        SocketError.AddressAlreadyInUse => "address already in use; stop the other process or choose another port",
        SocketError.AddressNotAvailable => "not an address of this machine; bind a local address, 0.0.0.0 or [::]",
        SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData =>
            "the host name does not resolve; correct it, or bind 0.0.0.0 or [::]",
        SocketError.AccessDenied => "permission denied; choose a port above 1023",
        _ => failure.Message,
    } + $" ({failure.SocketErrorCode})";

    private static Socket Bind(HostAndPort bind, ProtocolType protocol)
    {
        foreach (IPAddress address in AddressesOf(bind.Host))
        {
            try
            {
                return Bind(new IPEndPoint(address, bind.Port), protocol);
            }
            catch (SocketException failure) when (failure.SocketErrorCode
                is SocketError.AddressNotAvailable or SocketError.AddressFamilyNotSupported)
            {
                // The next address may be local.
            }
        }

        throw new SocketException((int)SocketError.AddressNotAvailable);
    }

    private static Socket Bind(IPEndPoint endPoint, ProtocolType protocol)
    {
        var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, protocol);
        try
        {
            if (endPoint.Address.Equals(IPAddress.IPv6Any) || endPoint.Address.IsIPv4MappedToIPv6)
                socket.DualMode = true;
            socket.Bind(endPoint);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static IPAddress[] AddressesOf(string host)
    {
        if (IPAddress.TryParse(host == "*" ? "::" : host, out IPAddress? address))
            return address.Equals(IPAddress.IPv6Any) ? [address, IPAddress.Any] : [address];

        try
        {
            return host == "localhost" ? [IPAddress.Loopback, IPAddress.IPv6Loopback] : Dns.GetHostAddresses(host);
        }
        catch (ArgumentException)
        {
            throw new SocketException((int)SocketError.HostNotFound);
        }
    }
}
