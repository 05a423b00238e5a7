using Broker.Client.Access;
using Broker.Client.Administration;
using Broker.Client.Configs;
using Broker.Client.Connections;
using Broker.Client.Disks;
using Broker.Client.Features;
using Broker.Client.Groups;
using Broker.Client.Metadata;
using Broker.Client.Moving;
using Broker.Client.Queues;
using Broker.Client.Queues.Consuming;
using Broker.Client.Replicas;
using Broker.Client.Typed;
using Broker.Client.Voters;

namespace Broker.Client;

/// <summary>
/// A client of one cluster. It finds partition leaders by itself and follows them when they move. Producers,
/// consumers and the admin client made from it share its metadata, and its connections but for those that consumers
/// read over. Any thread may use it; dispose it last.
/// </summary>
public sealed class BrokerClient : IBrokerClient
{
    private readonly ClientOptions _options;
    private readonly ConnectionPool _pool;
    private readonly MetadataCache _metadata;
    private Action<Producer>? _onProducer;
    private bool _isShared;

    private BrokerClient(ClientOptions options)
    {
        _options = options;
        _pool = new ConnectionPool(options);
        _metadata = new MetadataCache(options, _pool);
        Admin = new AdminClient(options, _pool, _metadata);
        Quorum = new QuorumClient(options, Admin);
        Acls = new AclClient(Admin);
        Users = new UserClient(Admin);
        Quotas = new QuotaClient(Admin);
        Features = new FeatureClient(options, _pool, Admin);
        BrokerConfigs = new BrokerConfigClient(options, _pool, Admin);
        Draining = new DrainMarks(Admin);
        Balancer = new BalancerClient(Admin, BrokerConfigs);
        Replicas = new ReplicaClient(options, _pool);
        Disks = new DiskClient(options, _pool);
        Partitions = new PartitionClient(options, _pool, _metadata, Admin);
        Transactions = new TransactionClient(new AdminRequests(options, _pool, _metadata));
        Configs = new ConfigClient(options, _pool, Admin);
        Queues = new QueueClient(this, options, _pool);
        Groups = new GroupClient(options, _pool, Admin);
    }

    /// <summary>Topics and the cluster itself.</summary>
    public AdminClient Admin { get; }

    /// <summary>The group that keeps the cluster's metadata.</summary>
    public QuorumClient Quorum { get; }

    /// <summary>The feature level, which is raised once all brokers are of a new version.</summary>
    public FeatureClient Features { get; }

    /// <summary>ACLs and role memberships.</summary>
    public AclClient Acls { get; }

    /// <summary>Users and their passwords.</summary>
    public UserClient Users { get; }

    /// <summary>Client quotas.</summary>
    public QuotaClient Quotas { get; }

    /// <summary>Brokers' settings, and changes of them without a restart.</summary>
    public BrokerConfigClient BrokerConfigs { get; }

    /// <summary>Which brokers are to leave the cluster.</summary>
    public DrainMarks Draining { get; }

    /// <summary>The balancer and maintenance mode.</summary>
    public BalancerClient Balancer { get; }

    /// <summary>The Raft groups of partitions, replica by replica.</summary>
    public ReplicaClient Replicas { get; }

    /// <summary>How much of brokers' disks replicas take.</summary>
    public DiskClient Disks { get; }

    /// <summary>Groups of consumers: who is in them, and how far they are.</summary>
    public GroupClient Groups { get; }

    /// <summary>Share groups: their progress, configs and dead letters.</summary>
    public QueueClient Queues { get; }

    /// <summary>Offset lookups and leader elections.</summary>
    public PartitionClient Partitions { get; }

    /// <summary>The transactions and state of all producers.</summary>
    public TransactionClient Transactions { get; }

    /// <summary>The configs of topics, groups, brokers and loggers.</summary>
    public ConfigClient Configs { get; }

    IAdminClient IBrokerClient.Admin => Admin;
    IQuorumClient IBrokerClient.Quorum => Quorum;
    IFeatureClient IBrokerClient.Features => Features;
    IAclClient IBrokerClient.Acls => Acls;
    IUserClient IBrokerClient.Users => Users;
    IQuotaClient IBrokerClient.Quotas => Quotas;
    IBrokerConfigClient IBrokerClient.BrokerConfigs => BrokerConfigs;
    IDrainMarks IBrokerClient.Draining => Draining;
    IBalancerClient IBrokerClient.Balancer => Balancer;
    IReplicaClient IBrokerClient.Replicas => Replicas;
    IDiskClient IBrokerClient.Disks => Disks;
    IGroupClient IBrokerClient.Groups => Groups;
    IQueueClient IBrokerClient.Queues => Queues;
    IPartitionClient IBrokerClient.Partitions => Partitions;
    ITransactionClient IBrokerClient.Transactions => Transactions;
    IConfigClient IBrokerClient.Configs => Configs;

    internal ClientOptions Options => _options;

    internal ConnectionPool Connections => _pool;

    internal MetadataCache MetadataCache => _metadata;

    /// <summary>Makes a client and asks the cluster once, so that wrong addresses show here.</summary>
    /// <exception cref="UnreachableException">None of the bootstrap servers answers.</exception>
    public static async Task<BrokerClient> ConnectAsync(ClientOptions options, CancellationToken token = default)
    {
        BrokerClient client = new(options.Validated());
        try
        {
            await client._metadata.RefreshAsync(token).ConfigureAwait(false);
            return client;
        }
        catch
        {
            await client.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Creates a client that connects on first use, so the cluster need not be up yet.</summary>
    public static BrokerClient Create(ClientOptions options) => new(options.Validated());

    /// <summary>Creates a typed producer. An omitted serde is <see cref="Serdes.For{T}"/>.</summary>
    public IBrokerProducer<TKey, TValue> CreateProducer<TKey, TValue>(
        ProducerOptions? options = null, ISerde<TKey>? keys = null, ISerde<TValue>? values = null) =>
        new TypedProducer<TKey, TValue>(
            keys ?? Serdes.For<TKey>(), values ?? Serdes.For<TValue>(), CreateProducer(options), ownsProducer: true);

    /// <summary>Creates a typed consumer. An omitted serde is <see cref="Serdes.For{T}"/>.</summary>
    public IBrokerConsumer<TKey, TValue> CreateConsumer<TKey, TValue>(
        ConsumerOptions? options = null, ISerde<TKey>? keys = null, ISerde<TValue>? values = null)
    {
        ConsumerOptions settings = (options ?? ConsumerOptions.Default).Validated(_options.CreateLogger())
            .WithDefaults(Isolation.ReadCommitted, OffsetResetPolicy.Earliest);
        return new TypedConsumer<TKey, TValue>(
            _options, settings, _pool, _metadata, keys ?? Serdes.For<TKey>(), values ?? Serdes.For<TValue>());
    }

    /// <summary>Creates a member of a share group. An omitted serde is <see cref="Serdes.For{T}"/>.</summary>
    public IQueueConsumer<TKey, TValue> CreateQueueConsumer<TKey, TValue>(
        QueueConsumerOptions options, ISerde<TKey>? keys = null, ISerde<TValue>? values = null) =>
        new QueueConsumer<TKey, TValue>(
            _options, options.Validated(), _metadata, keys ?? Serdes.For<TKey>(), values ?? Serdes.For<TValue>());

    /// <summary>Creates a member of a share group that returns keys and values as bytes.</summary>
    public IQueueConsumer<byte[], byte[]> CreateQueueConsumer(QueueConsumerOptions options) =>
        CreateQueueConsumer<byte[], byte[]>(options);

    public Producer CreateProducer(ProducerOptions? options = null)
    {
        Producer producer =
            new(_options, (options ?? ProducerOptions.Default).Validated(_options.CreateLogger()), _pool, _metadata);
        _onProducer?.Invoke(producer);
        return producer;
    }

    public Consumer CreateConsumer(ConsumerOptions? options = null) =>
        new(_options, (options ?? ConsumerOptions.Default).Validated(_options.CreateLogger()), _pool, _metadata);

    public ValueTask DisposeAsync() => _isShared ? default : _pool.DisposeAsync();

    /// <summary>As asynchronous disposal, but blocks the calling thread.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    /// <summary>A client that ignores disposal. Its creator closes <see cref="Connections"/>.</summary>
    internal static BrokerClient CreateShared(ClientOptions options, Action<Producer> onProducer) =>
        new(options.Validated()) { _isShared = true, _onProducer = onProducer };
}
