using Broker.Model;

namespace Broker.Testing;

internal static class LocalAddress
{
    /// <summary>Where this process reaches a listener that is bound to an address.</summary>
    public static HostAndPort Of(HostAndPort bound) =>
        bound.Host is "0.0.0.0" or "::" ? bound with { Host = "127.0.0.1" } : bound;
}
