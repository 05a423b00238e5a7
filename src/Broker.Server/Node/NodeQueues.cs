using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Discarding;
using Broker.Server.Groups;
using Broker.Server.Monitoring;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Queues;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Queues.Selectors;
using Broker.Server.Queues.Transient;
using Broker.Server.Security;
using Broker.Server.Timing;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

/// <summary>Composes the delivery state of share groups, and serves its peer calls.</summary>
internal sealed class NodeQueues
{
    public NodeQueues(
        NodeParts parts,
        NodeControl control,
        DiscardGate discards,
        ReplicaHost host,
        HostedPartitions partitions,
        GroupCoordinators groups,
        DiskReads disk,
        DiskReads decompression,
        BrokerOptions options,
        TypedProperties? properties,
        ILoggerFactory loggers)
    {
        (PeerMesh mesh, Deadlines deadlines) = (parts.Peers.Mesh, parts.Listeners.Deadlines);
        ClusterView cluster = control.View;
        var audit = new AuditLog(loggers.CreateLogger(AuditLog.Category));
        var authorizer = new Authorizer(options.Authorization, () => cluster.Image.Access.Acls, audit, deadlines.Time)
        {
            Image = () => cluster.Image,
            Agreed = control.LiveOptions.Access,
        };
        Resources = new QueueResources
        {
            Cluster = cluster,
            Options = control.LiveOptions,
            Discards = discards,
            HasQuorumExited = () => control.Liveness.HasQuorumExited,
            Limits = options.Resources,
            TypedProperties = properties,
            Budgets = control.Budgets,
            Deadlines = deadlines,
            Decompression = decompression,
            DeadLetters = new DeadLetterSender(partitions, authorizer, deadlines),
            Traffic = new QueueTraffic(options.Metrics.MaxSeries, BrokerMeter.Other),
            Logger = loggers.CreateLogger("Broker.Groups"),
        };
        var files = new SpillFiles(
            parts.Storage.Resources.FileSystem, Path.Combine(parts.Storage.Root, SpillFiles.DirectoryName), disk,
            HeapShare.TransientQueues.NewBudget(options.Resources), discards.Log, Resources.Logger);
        files.DeleteLeftovers();
        Transient = new TransientQueues(parts.Identity.Process, files, Resources);
        partitions.Configured += Replicas.Review;
        States = new(cluster, mesh, Replicas, new(cluster, control.Client.Lease, authorizer, audit), deadlines.Time);
        States.Serve();
        Readers = new TopicReaderSearch(cluster, mesh, groups, deadlines.Time);
        Readers.Serve();
        Cleaner = new QueueCleaner(Replicas, host, Readers, Resources, options.Topics.RetentionCheckInterval);
        QueueHealth.Register(parts.Health, Replicas, Transient);
    }

    public ShareReplicas Replicas { get; } = new();

    public QueueResources Resources { get; }

    public TransientQueues Transient { get; }

    public QueueCleaner Cleaner { get; }

    public TopicReaderSearch Readers { get; }

    public ShareStates States { get; }

    public IReplicaStateMachine MachineOf(string topic, Partition partition)
    {
        ShareReplica replica = new(partition, topic, Resources);
        partition.RepeatFinder = replica;
        partition.HoldingProducers = replica.HoldingProducers;
        return Replicas.Add(replica);
    }
}
