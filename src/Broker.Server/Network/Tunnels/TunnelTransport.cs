using System.Security.Authentication;
using Broker.Model;
using Broker.Server.Security;

namespace Broker.Server.Network.Tunnels;

/// <summary>A client connection that a broker opened for a caller that it has authenticated.</summary>
internal sealed class TunnelTransport(Stream stream, TunnelHeader header) : IClientTransport
{
    public string RemoteAddress => header.Address;

    public Principal Principal => header.Principal;

    public bool IsAuthorized => header.IsAuthorized;

    public async ValueTask<int> ReceiveAsync(Memory<byte> into)
    {
        try
        {
            return await stream.ReadAsync(into);
        }
        catch (Exception e) when (IsBroken(e))
        {
            throw new ClientLostException("The connection was reset.", e);
        }
    }

    public async ValueTask SendAsync(List<ArraySegment<byte>> segments)
    {
        try
        {
            await GatheredWrites.WriteAsync(stream, segments.Select(segment => (ReadOnlyMemory<byte>)segment));
        }
        catch (Exception e) when (IsBroken(e))
        {
            throw new ClientLostException("The connection was reset.", e);
        }
    }

    public void AcknowledgeNow()
    {
        // Brokers do not use Nagle's algorithm.
    }

    public void BeginLast()
    {
        // The other end retries a request that crosses the close.
    }

    public void Abort() => stream.Dispose();

    public void Dispose() => stream.Dispose();

    public static bool IsBroken(Exception failure) =>
        failure is IOException or InvalidOperationException or AuthenticationException or NotSupportedException;
}
