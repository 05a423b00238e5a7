using Broker.Server.Configuration;
using Broker.Server.Discarding;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Storage;

namespace Broker.Server.Node;

/// <summary>Composes the publishing through exchanges.</summary>
internal static class NodeFlow
{
    /// <summary>
    /// Registers the metrics, the dead-letter exchanges and the watch of transient queues, which a broker without an
    /// AMQP listener needs too. It builds nothing else until it is used.
    /// </summary>
    public static Lazy<MessageFlow> Prepare(
        NodeServices services, NodeParts parts, NodeQueues shares, Router router, ConsumerRegistry consumers,
        TopologyService topology, BrokerEnvironment environment)
    {
        DiscardGate discards = shares.Resources.Discards;
        FlowMonitor monitor =
            new(services.ExchangeTraffic, discards.Log, services.Loggers.CreateLogger("Broker.Groups"));
        MemoryBudget unwritten = HeapShare.AmqpUnwritten.NewBudget(services.Options.Resources);
        monitor.Register(parts.Health, parts.Metrics.Meter, shares.Transient, unwritten);
        QueueDirectory queues = new(router.Leaders, consumers, topology, services.ConfigAlteration, services.Admin);
        DeadLetterRouter deadLetters = new(router, topology, queues, monitor, discards, environment.Refine);
        shares.Resources.DeadLetters.Exchanges = deadLetters;

        // An admin operation can declare a transient queue on a broker that has no AMQP client.
        var watch = new QueueWatch(queues.Exists, shares.Transient.HasAny, shares.Transient.Refresh, services.Time);
        shares.Transient.Delete = topology.Remover.RemoveAsync;
        parts.Log.Subscribe(watch);
        return new(Start);

        MessageFlow Start()
        {
            topology.Remover.AwaitLetters = shares.Transient.AwaitLettersAsync;
            parts.Log.Subscribe(topology.Remover);
            return new(router, queues, shares.Transient, watch, deadLetters, monitor, unwritten)
            {
                LargeMessages = HeapShare.AmqpLargeMessages.NewBudget(services.Options.Resources),
                States = shares.States,
                Discards = discards.Log,
            };
        }
    }
}
