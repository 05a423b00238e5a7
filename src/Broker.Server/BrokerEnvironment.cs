using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Extensions;
using Broker.Server.Network;
using Broker.Server.Queues.Selectors;
using Broker.Server.Routing;
using Broker.Server.Timing;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server;

/// <summary>Everything that a broker takes from the outside world. The simulator replaces all of it.</summary>
public sealed partial record BrokerEnvironment
{
    /// <summary>An application starts from <see cref="Real"/>.</summary>
    internal BrokerEnvironment(IScheduler scheduler, OpenMetadataLog openMetadataLog) =>
        (Scheduler, OpenMetadataLog) = (scheduler, openMetadataLog);

    public required TimeProvider Time { get; init; }

    /// <summary>
    /// For tests: how far the cluster time is ahead of <see cref="Time"/>. It must be equal on all brokers, and never
    /// decrease. Heartbeats, sessions and request timeouts ignore it. See <see cref="BrokerNode.RunDueWorkAsync"/>.
    /// </summary>
    internal Func<TimeSpan>? SkippedTime { get; init; }

    internal IScheduler Scheduler { get; init; }

    public required IFileSystem Files { get; init; }

    /// <summary>
    /// The boot id of the kernel under <see cref="Files"/>, used to detect a power loss. If it is empty, every unclean
    /// stop counts as one.
    /// </summary>
    public string BootId { get; init; } = "";

    public required IPeerNetwork PeerNetwork { get; init; }

    /// <summary>
    /// Binds a client listener, which should refuse connections until its first accept. Throws
    /// <see cref="ListenerException"/> if that fails.
    /// </summary>
    public required Func<ListenerOptions, IClientListener> Listen { get; init; }

    /// <summary>Wraps the handlers of client requests, so that a test can delay or lose responses.</summary>
    internal Func<IRequestDispatcher, IRequestDispatcher> WrapDispatcher { get; init; } = dispatcher => dispatcher;

    internal OpenMetadataLog OpenMetadataLog { get; init; }

    /// <summary>
    /// Not thread-safe, and used only during startup. A component that needs random numbers later seeds its own
    /// generator from this one.
    /// </summary>
    public required Random Random { get; init; }

    public required ILoggerFactory Loggers { get; init; }

    /// <summary>Creates a named meter. Meters whose names start with "Broker." are exported.</summary>
    public Func<string, Meter> NewMeter { get; init; } = name => new Meter(name);

    /// <summary>The Raft group options that no setting controls. The simulator uses small values.</summary>
    internal ReplicaHostOptions Replicas { get; init; } = ReplicaHostOptions.Default;

    /// <summary>Likewise for the connections between brokers.</summary>
    internal PeerMeshOptions Mesh { get; init; } = PeerMeshOptions.Default;

    /// <summary>The heap and file descriptors that this broker's default budgets are derived from.</summary>
    public ResourceLimits Limits { get; init; } = ResourceLimits.Unlimited;

    /// <summary>
    /// Whether an unexpected exception in one replica quarantines it. By default it ends the broker, so that no test
    /// overlooks it.
    /// </summary>
    public bool QuarantinesFailedReplicas { get; init; }

    /// <summary>Whether the broker keeps crash reports in its data directory, and reports them in health.</summary>
    public bool KeepsCrashReports { get; init; }

    /// <summary>
    /// Whether a configured voter, if it has no metadata, waits for the brokers of an existing cluster
    /// before it bootstraps a new one. That delays the first start, which a test cluster can skip.
    /// </summary>
    internal bool AwaitsExistingCluster { get; init; }

    /// <summary>The file outside the data directory in which the broker records its cluster; null for none.</summary>
    internal string? ClusterFile { get; init; }

    /// <summary>Null if an application gives the broker its options, so that its next start is unknown.</summary>
    internal IStartFiles? StartFiles { get; init; }

    /// <summary>Null applies <see cref="SkippedTime"/> to all timed locks.</summary>
    internal SkippedLockTime? SkippedLockTime { get; init; }

    /// <summary>The CPU time that the process has used, divided by its cores. Zero if that is unknown.</summary>
    internal Func<TimeSpan> CpuTimePerCore { get; init; } = () => TimeSpan.Zero;

    /// <summary>The <see cref="MountIdentity"/> of a directory of <see cref="Files"/>.</summary>
    internal Func<string, string?> MountOf { get; init; } = _ => "";

    /// <summary>The default thread counts. Those of the loops are in <see cref="Replicas"/>.</summary>
    internal ThreadCounts Threads { get; init; } = ThreadSettings.DefaultsFor(processors: 1, long.MaxValue);

    internal ImmutableDictionary<ExtensionId, ExtensionFactory> Extensions { get; init; } =
        ImmutableDictionary<ExtensionId, ExtensionFactory>.Empty;

    /// <summary>For selectors. A partition's leader needs it even if its own AMQP listener is off.</summary>
    internal TypedProperties? TypedProperties { get; init; }

    /// <summary>Likewise, gives the dead letter of an AMQP 1.0 message the types of its properties.</summary>
    internal Func<IncomingRecord, BasicProperties, BasicProperties>? Refine { get; init; }

    /// <summary>Off in simulations, where the summary's timer would make a traced run differ from its seed.</summary>
    internal bool SummarizesLogs { get; init; }

    /// <summary>If false, lag is measured only when a caller requests it, so health finds no stall.</summary>
    internal bool SamplesLag { get; init; } = true;

    /// <summary>Adds an extension, or replaces the one with this id.</summary>
    internal BrokerEnvironment WithExtension(ExtensionId id, ExtensionFactory create) =>
        this with { Extensions = Extensions.SetItem(id, create) };
}
