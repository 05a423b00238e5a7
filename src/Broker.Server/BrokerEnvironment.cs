using System.Diagnostics.Metrics;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Network;
using Broker.Server.Routing;
using Broker.Server.Routing.Schemas;
using Broker.Server.Security;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server;

/// <summary>All that a broker takes from outside. The simulator gives its own of everything.</summary>
public sealed partial record BrokerEnvironment
{
    public required TimeProvider Time { get; init; }

    public required IScheduler Scheduler { get; init; }

    public required IFileSystem Files { get; init; }

    /// <summary>Names the run of the kernel under <see cref="Files"/>; empty: none is like another.</summary>
    public string BootId { get; init; } = "";

    public required IPeerNetwork PeerNetwork { get; init; }

    /// <summary>Listens for clients. Throws <see cref="ListenerException"/> where it can't.</summary>
    public required Func<ListenerOptions, IClientListener> Listen { get; init; }

    /// <summary>Wraps the handlers of client requests, so that a test can delay or lose responses.</summary>
    public Func<IRequestDispatcher, IRequestDispatcher> WrapDispatcher { get; init; } = dispatcher => dispatcher;

    public required OpenMetadataLog OpenMetadataLog { get; init; }

    /// <summary>Used by one caller at a time, at the start: whoever goes on drawing gets one of its own from
    /// it.</summary>
    public required Random Random { get; init; }

    public required ILoggerFactory Loggers { get; init; }

    /// <summary>Makes a meter of a name. HTTP serves what those tell whose names begin with "Broker.".</summary>
    public Func<string, Meter> NewMeter { get; init; } = name => new Meter(name);

    /// <summary>How groups are run, as far as no setting says it: the simulator makes everything small.</summary>
    public ReplicaHostOptions Replicas { get; init; } = ReplicaHostOptions.Default;

    /// <summary>The heap and file descriptors that this broker's default budgets are derived from.</summary>
    public ResourceLimits Limits { get; init; } = ResourceLimits.Unlimited;

    /// <summary>The default thread counts. Those of the loops are in <see cref="Replicas"/>.</summary>
    internal ThreadCounts Threads { get; init; } = ThreadSettings.DefaultsFor(processors: 1, long.MaxValue);

    /// <summary>Starts tiered storage and backups. Its type is in a higher layer: use <c>TieringHook</c>.</summary>
    internal Delegate? Tiering { get; init; }

    /// <summary>Serves AMQP until its token is cancelled. Broker.Amqp sets it.</summary>
    internal Func<AmqpHost, CancellationToken, Task>? ServeAmqp { get; init; }

    /// <summary>Creates the schema registry. Broker.SchemaRegistry sets it.</summary>
    internal Func<BrokerOptions, HttpSecurity, ILoggerFactory, ISchemaRegistry>? OpenSchemaRegistry { get; init; }

    /// <summary>Off in simulations, where the summary's timer would make a traced run differ from its seed.</summary>
    internal bool SummarizesLogs { get; init; }
}
