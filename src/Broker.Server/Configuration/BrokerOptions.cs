using Broker.Metadata;
using Broker.Model;
using Broker.Server.Compaction;
using Broker.Server.Configuration.Authentication;
using Broker.Server.Groups;
using Broker.Server.Transactions;

namespace Broker.Server.Configuration;

/// <summary>A broker's static configuration, read and validated at startup. Immutable.</summary>
public sealed record BrokerOptions
{
    public required BrokerId Id { get; init; }

    /// <summary>Null if no rack is configured.</summary>
    public string? Rack { get; init; }

    /// <summary>Whether consumers read from a replica in their own rack, if there is one.</summary>
    public bool HasNearReaders { get; init; }

    public required string DataDirectory { get; init; }

    /// <summary>At least one, in the order of their names.</summary>
    public required IReadOnlyList<ListenerOptions> Listeners { get; init; }

    public required HostAndPort PeerBind { get; init; }

    public required HostAndPort PeerAdvertised { get; init; }

    /// <summary>The limit for connecting to another broker, and again for the handshake.</summary>
    public TimeSpan PeerConnectTimeout { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>0 derives it from the group loops.</summary>
    internal int PeerAppendConnections { get; init; }

    /// <summary>Null if no HTTP is served.</summary>
    public HostAndPort? HttpBind { get; init; }

    /// <summary>Whether <c>broker serve</c> adds the HTTP API and web console at <see cref="HttpBind"/>.</summary>
    public bool ServesHttpApi { get; init; }

    internal RemoteStorageOptions RemoteStorage { get; init; } = new();

    public HttpApiOptions HttpApi { get; init; } = new();

    internal SchemaRegistryOptions SchemaRegistry { get; init; } = new();

    internal AmqpOptions Amqp { get; init; } = new();

    public MetricsOptions Metrics { get; init; } = new();

    public LogFormat LogFormat { get; init; }

    public required IReadOnlyList<MetadataVoter> MetadataVoters { get; init; }

    /// <summary>The initial feature level, if this broker bootstraps the cluster.</summary>
    public required int FoundingLevel { get; init; }

    /// <summary>Zero for the default, which depends on how the broker started.</summary>
    internal TimeSpan MaxMetadataStaleness { get; init; }

    public required TopicOptions Topics { get; init; }

    internal RemoteLogOptions RemoteLog { get; init; } = new();

    /// <summary>The defaults that the controller needs to plan topics and validate their configs.</summary>
    internal TopicDefaults TopicDefaultsFor(IReadOnlyCollection<BrokerId> voters) =>
        Topics.Defaults with
        {
            ReplicationFactor = Topics.ReplicationFactorFor(voters.Count),
            ExpectedBrokers = Topics.HasReplicationFactor ? [] : voters,
            Configs = Topics.Configs.Values,
            HasRemoteStorage = RemoteStorage.IsEnabled,
        };

    public required RequestLimits Requests { get; init; }

    public required ConnectionLimits Connections { get; init; }

    public required RaftTimings Raft { get; init; }

    public required MoveLimits Moves { get; init; }

    public required RebuildOptions Rebuilds { get; init; }

    internal BalancerOptions Balancer { get; init; } = new();

    internal BackupOptions Backup { get; init; } = new();

    internal SiteOptions Site { get; init; } = new();

    public required LeadershipOptions Leadership { get; init; }

    public required ScrubOptions Scrub { get; init; }

    public required CompactionOptions Compaction { get; init; }

    public required OffsetOptions Offsets { get; init; }

    public required TransactionOptions Transactions { get; init; }

    public required GroupOptions Groups { get; init; }

    /// <summary>The memory for the latest entries of all partitions, which caught-up readers need.</summary>
    internal long TailCacheBytes { get; init; } = 128 << 20;

    internal long RemoteCacheBytes { get; init; } = 128 << 20;

    public required long DiskReserveBytes { get; init; }

    /// <summary>The time within which a broker with a hung or slow disk stops leading; zero: never.</summary>
    public TimeSpan DiskStallTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>slow.broker.demotion.enable; null for <c>auto</c>.</summary>
    internal bool? DemotesSlowBroker { get; init; }

    /// <summary>The maximum size of the shared journal; 0 disables it.</summary>
    public long JournalBytes { get; init; } = 64L << 20;

    internal ThreadCounts Threads { get; init; }

    /// <summary>How long a jump of the system clock must last before a broker without peers accepts it.</summary>
    internal TimeSpan ClockStepDelay { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The configured values, by key. Settings that are left at their defaults are not listed.</summary>
    public required IReadOnlyDictionary<string, string> Given { get; init; }

    /// <summary>The configured sizes of state budgets, by name.</summary>
    internal IReadOnlyDictionary<string, long>? BudgetBytes { get; init; }

    /// <summary>The limits that the defaults were derived from when the broker started.</summary>
    internal ResourceLimits Resources { get; init; } = ResourceLimits.Unlimited;

    /// <summary>The defaults that were lowered to fit <see cref="Resources"/>, by key.</summary>
    internal IReadOnlyDictionary<string, string>? Derived { get; init; }

    /// <summary>The cluster's values that keep more data than this broker requests, by key. For descriptions.</summary>
    internal IReadOnlyDictionary<string, string>? Raised { get; init; }

    public AuthorizationOptions Authorization { get; init; } = new();

    internal SecurityOptions Security { get; init; } = new();

    /// <summary>Removes this configuration's secrets from diagnostics.</summary>
    internal SecretFilter Secrets { get; init; } = SecretFilter.Default;
}
