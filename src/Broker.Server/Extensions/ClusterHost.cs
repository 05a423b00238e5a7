using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Health;
using Broker.Server.Monitoring;

namespace Broker.Server.Extensions;

/// <summary>What every step of an extension can use once the broker has joined the cluster.</summary>
internal abstract class ClusterHost
{
    public required ExtensionContext Context { get; init; }

    public required IClusterView Cluster { get; init; }

    public required LiveOptions LiveOptions { get; init; }

    /// <summary>Makes and serves calls between brokers.</summary>
    public required PeerMesh Mesh { get; init; }

    public required HealthConditions Health { get; init; }

    public required BrokerMeter Meter { get; init; }

    /// <summary>Runs a task until the broker cancels it. If the task ends earlier, the broker fails.</summary>
    public required Action<Func<CancellationToken, Task>> Run { get; init; }

    /// <summary>The effective config, which can change while the broker runs.</summary>
    public BrokerOptions Options => LiveOptions.At(Cluster.Image);

    public TimeProvider Time => Context.Time;
}
