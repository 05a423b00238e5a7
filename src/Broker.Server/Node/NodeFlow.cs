using Broker.Server.Configuration;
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
    /// Registers the metrics and the watch of transient queues, and builds nothing else until it is used. A broker
    /// without an AMQP listener needs only the dead-letter exchanges, and only if it leads a queue that has one.
    /// </summary>
    public static Lazy<MessageFlow> Prepare(
        NodeServices services, NodeParts parts, NodeQueues shares, Router router, ConsumerRegistry consumers,
        TopologyService topology, BrokerEnvironment environment)
    {
        FlowMonitor monitor =
            new(services.ExchangeTraffic, shares.Discards.Log, services.Loggers.CreateLogger("Broker.Groups"));
        MemoryBudget unwritten = HeapShare.AmqpUnwritten.NewBudget(services.Options.Resources);
        monitor.Register(parts.Health, parts.Metrics.Meter, shares.Transient, unwritten);
        Lazy<DeadLetterRouter> deadLetters = new(() =>
            new(router, topology, NewDirectory(), monitor, shares.Discards, environment.Refine));
        shares.DeadLetters.Exchanges = new(() => deadLetters.Value);

        // An admin operation can declare a transient queue on a broker that has no AMQP client.
        QueueDirectory queues = NewDirectory();
        var watch = new QueueWatch(queues.Exists, shares.Transient.HasAny, shares.Transient.Refresh, services.Time);
        shares.Transient.Delete = topology.RemoveQueueAsync;
        parts.Log.Subscribe(watch);
        return new(Start);

        MessageFlow Start()
        {
            topology.Remover.AwaitLetters = shares.Transient.AwaitLettersAsync;
            parts.Log.Subscribe(topology.Remover);
            return new(router, queues, shares.Transient, watch, deadLetters.Value, monitor, unwritten)
            {
                LargeMessages = HeapShare.AmqpLargeMessages.NewBudget(services.Options.Resources),
                States = shares.States,
                Discards = shares.Discards.Log,
            };
        }

        QueueDirectory NewDirectory() =>
            new(router.Leaders, consumers, topology, services.ConfigAlteration, services.Admin);
    }
}
