using Broker.Model;

namespace Broker.Server.Network;

/// <summary>Accepts client connections on one address.</summary>
public interface IClientListener : IDisposable
{
    /// <summary>The bound address. If port 0 was requested, it has the port that the system chose.</summary>
    HostAndPort BoundAddress { get; }

    /// <summary>The next connection; null once the listener is disposed.</summary>
    /// <exception cref="ClientLostException">This connection could not be accepted; the next one may be.</exception>
    ValueTask<IClientTransport?> AcceptAsync();
}
