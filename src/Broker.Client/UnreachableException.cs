using Broker.Model;

namespace Broker.Client;

/// <summary>
/// A broker is unreachable, or the connection failed before the response arrived. In the latter case, the request may
/// have taken effect.
/// </summary>
public sealed class UnreachableException : BrokerException
{
    public UnreachableException(string message, Exception? inner = null)
        : base(message, inner)
    {
    }

    /// <summary>The address, if no connection could be opened.</summary>
    internal HostAndPort? Address { get; init; }
}
