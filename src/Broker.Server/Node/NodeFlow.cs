using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Server.Messaging;
using Broker.Server.Messaging.Channels;
using Broker.Server.Routing;
using Broker.Server.Routing.Transient;
using Broker.Server.Services.Exchanges;
using Broker.Storage;

namespace Broker.Server.Node;

/// <summary>Composes the publishing through exchanges, and the transient queues.</summary>
internal static class NodeFlow
{
    public static TransientQueues CreateTransient(NodeServices services, NodeQueues queues, ProcessIncarnation process)
    {
        var memory = new MemoryBudget(services.Options.Resources.Share(24, 1 << 30));
        return new(Find, memory, queues.DeadLetters, services.Time);

        QueueDeclaration? Find(Guid id) =>
            services.Cluster.Image.Topology.FindQueue(new(id)) is { } queue && queue.Process == process
                ? queue
                : null;
    }

    public static MessageFlow Start(
        NodeServices services, NodeParts parts, NodeControl control, NodeQueues shares, Router router,
        ConsumerRegistry consumers, TopologyService topology)
    {
        QueueDirectory queues = new(
            router.Leaders, shares.States, consumers, topology, services.ConfigAlteration, services.ProtectionGuard,
            services.Audit);
        var fullTeams = new FullTeams(services.Cluster, control.Teams.Bytes, services.Authorizer, services.Time);
        var monitor = new FlowMonitor(services.Time, services.Loggers.CreateLogger("Broker.Groups"));
        TransientQueues transient = router.Transient;
        var watch = new QueueWatch(services.Cluster, queues.Exists, services.Time);
        var deadLetters = new DeadLetterRouter(router, topology, queues, fullTeams, monitor);
        var unwritten = new MemoryBudget(services.Options.Resources.Share(24, 256 << 20)) { MaxDivisor = 4 };
        shares.DeadLetters.Republish = deadLetters.SendAsync;
        transient.Delete = topology.RemoveQueueAsync;
        control.Watch.Changed += transient.OnMetadataChanged;
        control.Watch.Changed += watch.OnMetadataChanged;
        monitor.Register(parts.Health, parts.Metrics.Meter, transient, unwritten);
        return new(router, queues, transient, watch, deadLetters, monitor, fullTeams, unwritten);
    }
}
