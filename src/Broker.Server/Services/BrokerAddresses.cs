using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;

namespace Broker.Server.Services;

/// <summary>Where clients reach brokers: by the listener of the same name as the one that they came in by.</summary>
internal static class BrokerAddresses
{
    /// <summary>The listener of HTTP callers. Every broker has it, and no configured name can equal it.</summary>
    public const string TunnelListener = "HTTP API";

    /// <summary>Identifies the broker to open a tunnel to. It is never resolved.</summary>
    public static HostAndPort OfTunnel(BrokerRegistration broker) => new($"broker-{broker.Id}", broker.Peer.Port);

    /// <summary>Null if the broker has no such listener.</summary>
    public static HostAndPort? On(BrokerRegistration broker, string listener)
    {
        foreach (BrokerListener candidate in broker.Listeners)
        {
            if (candidate.Name == listener)
                return candidate.Address;
        }

        return listener == TunnelListener ? OfTunnel(broker) : null;
    }

    /// <summary>Of the brokers that live and can be reached by that listener, in the order of their ids.</summary>
    public static IEnumerable<(BrokerRegistration Broker, HostAndPort Address)> Alive(
        IClusterView cluster, string listener) =>
        Where(cluster.IsAlive, cluster, listener);

    /// <summary>
    /// Also of those that died within the last seconds. Clients count on that, since Kafka misses the dead as late: one
    /// that has not tried to reach its dead coordinator by the time it is told of no such broker may never ask for
    /// another one.
    /// </summary>
    /// <param name="named">Listed in any case, because the response sends the client to them.</param>
    public static IEnumerable<(BrokerRegistration Broker, HostAndPort Address)> AliveLately(
        IClusterView cluster, string listener, IReadOnlySet<BrokerId> named) =>
        Where(broker => named.Contains(broker) || cluster.WasAliveLately(broker), cluster, listener);

    private static IEnumerable<(BrokerRegistration Broker, HostAndPort Address)> Where(
        Func<BrokerId, bool> isMeant, IClusterView cluster, string listener)
    {
        foreach (BrokerRegistration broker in cluster.Image.Brokers.Values)
        {
            if (isMeant(broker.Id) && On(broker, listener) is { } address)
                yield return (broker, address);
        }
    }
}
