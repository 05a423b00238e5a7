using Broker.Metadata;
using Broker.Protocol.Admin.Health;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Discarding;
using Broker.Server.Elections;
using Broker.Server.Groups;
using Broker.Server.Groups.Share;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Partitions;
using Broker.Server.Queues;
using Broker.Server.Queues.Services;
using Broker.Server.Security;
using Broker.Server.Security.Sasl;
using Broker.Server.Services;
using Broker.Server.Services.Access;
using Broker.Server.Services.Configs;
using Broker.Server.Services.Fetching;
using Broker.Server.Services.Listings;
using Broker.Server.Services.Streams;
using Broker.Server.Timing;
using Broker.Server.Transactions;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

/// <summary>
/// Builds each service once from the broker's domain objects. Only composition code sees this class, on one thread
/// during startup; an adapter receives just the services that it calls.
/// </summary>
internal sealed class NodeServices
{
    public required LiveOptions LiveOptions { get; init; }

    public DiscardLog? Deletions { get; init; }

    public required IClusterView Cluster { get; init; }

    public required IController Controller { get; init; }

    public Passwords? Passwords { get; init; }

    public ControllerRoute? Route { get; init; }

    public Func<CancellationToken, Task<StartReport>> CheckNextStart { get; init; } =
        _ => Task.FromResult(new StartReport([], []));

    public required IElections Elections { get; init; }

    public required IMetadataVoters? Voters { get; init; }

    public required IPartitions Partitions { get; init; }

    public required GroupCoordinators Groups { get; init; }

    public required TransactionCoordinators Transactions { get; init; }

    public ShareStates? ShareStates { get; init; }

    public ShareReplicas ShareReplicas { get; init; } = new();

    public Uri? SchemaRegistryUrl { get; init; }

    public HealthConditions Health { get; init; } = new();

    public Func<IEnumerable<PeerLinkState>> Links { get; init; } = () => [];

    public required Func<DiskSpace> DiskSpace { get; init; }

    public required Deadlines Deadlines { get; init; }

    public required RandomIds Ids { get; init; }

    public required ILoggerFactory Loggers { get; init; }

    public BrokerOptions Options => LiveOptions.At(Cluster.Image);

    public TimeProvider Time => Deadlines.Time;

    /// <summary><see cref="AdminTable"/> adds the operations, once the routing layer exists.</summary>
    public AdminService Admin { get; } = new();

    public ExchangeTraffic ExchangeTraffic => field ??= new(Time);

    public AuditLog Audit => field ??= new(Loggers.CreateLogger(AuditLog.Category));

    public Authorizer Authorizer => field ??= new(Options.Authorization, () => Cluster.Image.Access.Acls, Audit, Time)
    {
        Image = () => Cluster.Image,
        Agreed = LiveOptions.Access,
    };

    public ProtectionGuard ProtectionGuard =>
        field ??= new(Cluster, (Controller as ControllerClient)?.Lease, Authorizer, Audit);

    public PartitionFinder Finder => field ??= new(Cluster, Partitions, Authorizer);

    public ResponseMemory ResponseMemory => field ??= new(Options.Requests.QueuedResponseBytes);

    public ListingSizes ListingSizes => field ??= new(Cluster, Groups.Budgets);

    public ProduceService ProduceService => field ??= new(Finder, Authorizer, Deadlines);

    public CopyService CopyService => field ??= new(Finder, Partitions, Deadlines);

    public FetchService FetchService => field ??= new(Cluster, Finder, Options, ResponseMemory, Deadlines);

    public QueueService QueueService =>
        field ??= new(Cluster, Finder, ShareReplicas, Authorizer, Options, ResponseMemory, Deadlines)
        {
            Groups = ShareGroupService,
        };

    public PartitionService PartitionService =>
        field ??= new(Cluster, Finder, ProtectionGuard, Authorizer, Audit, Time);

    public LogDirService LogDirService =>
        field ??= new(Cluster, Partitions, Options.DataDirectory, DiskSpace, Authorizer);

    public MetadataService MetadataService => field ??= new(Cluster, Finder, TopicService, LiveOptions, Authorizer);

    public TopicService TopicService =>
        field ??= new(Cluster, Controller, LiveOptions, Ids, QuotaLimiter, Authorizer, Audit) { Order = OrderGuard };

    public ElectionService ElectionService => field ??= new(Cluster, Elections, Authorizer, Audit);

    public ReassignmentService ReassignmentService => field ??= new(Cluster, Controller, Authorizer, Audit);

    public BalancerService BalancerService => field ??= new(Cluster, Route, LiveOptions, Authorizer);

    public ClusterService ClusterService => field ??= new(Cluster, Controller, Voters, Authorizer, Audit);

    public ConfigService ConfigService =>
        field ??= new(Cluster, LiveOptions, LoggerConfigs, CoordinatorTopics, Authorizer);

    public ConfigAlteration ConfigAlteration => field ??= new(
        Cluster, Controller, LiveOptions, LoggerConfigs, Authorizer, Audit, Loggers.CreateLogger("Broker.Handlers"))
    {
        Order = OrderGuard,
    };

    public CoordinatorService CoordinatorService => field ??= new(Cluster, Finder, CoordinatorTopics, Authorizer, Time);

    public MembershipService MembershipService => field ??= new(Cluster, Groups, LiveOptions, Authorizer);

    public GroupService GroupService =>
        field ??= new(Cluster, Groups, ShareOffsetService, LiveOptions, Authorizer, Audit);

    public StreamsGroupService StreamsGroupService =>
        field ??= new(Cluster, Groups, new(TopicService, Time), Options.Groups.Streams, Authorizer);

    public QueueUses QueueUses => field ??= new(Time);

    public ShareRegistrar ShareRegistrar => field ??= new(Cluster, Groups);

    public ShareGroupService ShareGroupService => field ??= new(
        Cluster, ShareGroupFinder, CoordinatorTopics.Offsets, ShareRegistrar, Options.Groups.Share, QueueUses,
        Authorizer, Time);

    public ShareOffsetService ShareOffsetService =>
        field ??= new(Cluster, ShareGroupFinder, ShareStates!, Authorizer, Audit);

    public OffsetService OffsetService =>
        field ??= new(new GroupFinder(Groups, Authorizer), Finder, Options.Offsets, Authorizer, Audit, Time);

    public TransactionService TransactionService =>
        field ??= new(Cluster, Controller, Transactions, CoordinatorTopics, LiveOptions, Authorizer, Audit);

    public AclService AclService => field ??= new(Cluster, Controller, Authorizer, Audit);

    public QuotaService QuotaService => field ??= new(Cluster, Controller, Authorizer, Audit);

    public SpentPasswords SpentPasswords => field ??= new(Cluster, Controller, Passwords);

    public UserService UserService => field ??= new(Cluster, Controller, SpentPasswords, Authorizer, Audit);

    public QuotaLimiter QuotaLimiter => field ??= new(Cluster, Time, Options.Resources.QuotaBuckets);

    public CoordinatorTopics CoordinatorTopics =>
        field ??= new(Cluster, Controller, Voters, LiveOptions, Ids, Loggers.CreateLogger("Broker.Handlers"));

    private OrderGuard? OrderGuard => field ??= ShareStates is null ? null : new(Cluster, ShareStates);

    private ShareGroupFinder ShareGroupFinder => field ??= new(Groups, Authorizer);

    private LoggerConfigs LoggerConfigs => field ??= new(Loggers as LoggerLevels, Options.Id);
}
