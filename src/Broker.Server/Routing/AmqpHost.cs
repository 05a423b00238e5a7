using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Network;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Routing;

/// <summary>What a running broker provides to the AMQP listener.</summary>
/// <param name="Clients">The limits and the security that it shares with the Kafka listeners.</param>
/// <param name="Mesh">Used only to query other brokers for the subscriptions that have consumers.</param>
internal sealed record AmqpHost(
    IClientListener Listener,
    ClientResources Clients,
    IRouter Router,
    PeerMesh Mesh,
    IClusterView Cluster,
    BrokerMeter Meter,
    HealthConditions Health,
    ILoggerFactory Loggers,
    Random Random)
{
    public int MaxMessageBytes => Clients.Options.Resources.Share(96, Clients.Options.Amqp.MaxMessageBytes);

    public TimeSpan IdleTimeout => Clients.Options.Amqp.IdleTimeout;
}
