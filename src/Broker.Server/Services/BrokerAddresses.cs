using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;

namespace Broker.Server.Services;

/// <summary>The broker addresses to give a client: those of the listener that the client itself connected to.</summary>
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

    /// <summary>The live brokers that have this listener, ordered by id.</summary>
    public static IEnumerable<(BrokerRegistration Broker, HostAndPort Address)> Alive(
        IClusterView cluster, string listener) =>
        Where(cluster.IsAlive, cluster, listener);

    /// <summary>
    /// Like <see cref="Alive"/>, plus the brokers that died in the last few seconds. Clients rely on that, because
    /// Kafka lists dead brokers for as long: a client whose dead coordinator leaves the metadata before the client has
    /// tried to reach it may never look for a new one.
    /// </summary>
    /// <param name="named">Brokers that are always listed, because the response sends the client to them.</param>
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
