using System.ComponentModel;
using Broker.Server;
using Broker.Server.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Testing;

/// <summary>The settings of a <see cref="TestCluster"/>. Immutable; validated when the cluster starts.</summary>
public sealed record TestClusterOptions
{
    internal const int PeerPortOffset = 100;

    /// <summary>The number of brokers, 1 to 5. Their ids start at 1, and all are metadata voters. Default 3.</summary>
    public int Brokers { get; init; } = 3;

    /// <summary>Has no effect. Tests for release 1.4 set it.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string? Defaults { get; init; }

    /// <summary>
    /// Broker settings by their configuration keys. They override the test defaults: up to three replicas, three
    /// partitions for internal topics, and consumer groups that rebalance quickly.
    /// </summary>
    public IDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>Returns the settings of one broker by its id, such as its rack. They override all others.</summary>
    public Func<int, IReadOnlyDictionary<string, string>>? BrokerSettings { get; init; }

    /// <summary>A directory whose data outlives the cluster. Default: a temporary one, deleted on disposal.</summary>
    public string? DataDirectory { get; init; }

    /// <summary>
    /// The client port of broker 1. The other brokers use the next ports, and peer ports are 100 higher.
    /// Default: free ports.
    /// </summary>
    public int? FirstPort { get; init; }

    /// <summary>
    /// Gives the brokers a store for tiered topics and backups: the directory <c>remote-storage</c> beside their data.
    /// Default: none, unless <see cref="Settings"/> has a <c>remote.storage.url</c>.
    /// </summary>
    public bool RemoteStorage { get; init; }

    /// <summary>Serves AMQP 1.0 and 0-9-1 at each broker's <see cref="TestBroker.AmqpUrl"/>. Default: off.</summary>
    public bool Amqp { get; init; }

    /// <summary>
    /// Serves the HTTP API, the console and RabbitMQ's management API at each broker's
    /// <see cref="TestBroker.HttpUrl"/>. Default: off.
    /// </summary>
    public bool HttpApi { get; init; }

    /// <summary>Receives the brokers' logs. Default: none.</summary>
    public ILoggerFactory Loggers { get; init; } = NullLoggerFactory.Instance;

    /// <summary>
    /// The brokers' initial log level, which admin clients can change. Default: only <see cref="Loggers"/> filters.
    /// </summary>
    public LogLevel? LogLevel { get; init; }

    /// <summary>The limit of every wait, such as for a broker to be ready or a leader. Default 60 s.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Called with the broker's id at each start, to inject further faults into its disk, clock or network.
    /// </summary>
    public Func<int, BrokerEnvironment, BrokerEnvironment>? ConfigureEnvironment { get; init; }

    /// <summary>Called at each start, to change the options that have no setting.</summary>
    internal Func<BrokerOptions, BrokerOptions>? ConfigureOptions { get; init; }

    /// <summary>Leaves <c>default.replication.factor</c> unset.</summary>
    internal bool UsesBuiltInReplication { get; init; }

    internal int MaxBrokers { get; init; } = 5;

    internal void Validate()
    {
        if (Brokers < 1 || Brokers > MaxBrokers)
            throw new ArgumentOutOfRangeException(nameof(Brokers), Brokers, $"Use 1 to {MaxBrokers} brokers.");

        int highest = ushort.MaxValue - PeerPortOffset - Brokers + 1;
        if (FirstPort < 1 || FirstPort > highest)
            throw new ArgumentException($"The first port is {FirstPort}; use one from 1 to {highest}.");
    }
}
