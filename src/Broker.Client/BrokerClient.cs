using Broker.Client.Access;
using Broker.Client.Administration;
using Broker.Client.Configs;
using Broker.Client.Connections;
using Broker.Client.Disks;
using Broker.Client.Exchanges;
using Broker.Client.Features;
using Broker.Client.Groups;
using Broker.Client.Metadata;
using Broker.Client.Moving;
using Broker.Client.Queues;
using Broker.Client.Queues.Consuming;
using Broker.Client.Replicas;
using Broker.Client.Replies;
using Broker.Client.Restoring;
using Broker.Client.Typed;
using Broker.Client.Voters;

namespace Broker.Client;

/// <summary>
/// A client for one cluster. It discovers partition leaders and follows leader changes. Its producers, consumers and
/// admin clients share its metadata and connections, except that consumers fetch on connections of their own.
/// Thread-safe. Create one per cluster, and dispose it after its producers and consumers.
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
        _metadata = new MetadataCache(options);
        _pool = _metadata.Connections;
        AdminClient = new AdminClient(options, _pool, _metadata);
        Quorum = new QuorumClient(options, AdminClient);
        Acls = new AclClient(AdminClient);
        Users = new UserClient(AdminClient);
        Quotas = new QuotaClient(AdminClient);
        Features = new FeatureClient(options, _pool, AdminClient);
        BrokerConfigs = new BrokerConfigClient(options, _pool, AdminClient);
        Draining = new DrainMarks(this);
        Restores = new RestoreClient(this);
        Rotations = new RotationClient(AdminClient);
        Teams = new TeamClient(AdminClient);
        Protections = new ProtectionClient(AdminClient);
        ClientConnections = new ConnectionClient(AdminClient);
        Exchanges = new ExchangeClient(AdminClient);
        Balancer = new BalancerClient(this, AdminClient, BrokerConfigs);
        Replicas = new ReplicaClient(options, _pool);
        Disks = new DiskClient(options, _pool);
        PartitionClient = new PartitionClient(options, _pool, _metadata, AdminClient);
        Transactions = new TransactionClient(new AdminRequests(options, _pool, _metadata));
        Configs = new ConfigClient(options, _pool, AdminClient);
        QueueClient = new QueueClient(this, options, _pool);
        Groups = new GroupClient(options, _pool, AdminClient);
    }

    /// <summary>Topics, reassignments and the cluster description.</summary>
    public IAdminClient Admin => AdminClient;

    /// <summary>The metadata quorum and its voters.</summary>
    internal QuorumClient Quorum { get; }

    /// <summary>The cluster's feature level, which is raised after all brokers are upgraded.</summary>
    internal FeatureClient Features { get; }

    /// <summary>ACLs and role memberships.</summary>
    public IAclClient Acls { get; }

    /// <summary>Users and their passwords.</summary>
    public IUserClient Users { get; }

    /// <summary>Client quotas.</summary>
    public IQuotaClient Quotas { get; }

    /// <summary>Broker configs, including dynamic changes without a restart.</summary>
    internal BrokerConfigClient BrokerConfigs { get; }

    /// <summary>Drains brokers, so that they can be removed.</summary>
    internal DrainMarks Draining { get; }

    /// <summary>Restores topics and queues from the cluster's backup.</summary>
    public IRestoreClient Restores { get; }

    /// <summary>The limits of teams that share the cluster.</summary>
    internal TeamClient Teams { get; }

    internal RotationClient Rotations { get; }

    /// <summary>Dry runs, which report the data that a change would discard.</summary>
    public IProtectionClient Protections { get; }

    /// <summary>The connections of all clients to all brokers.</summary>
    internal ConnectionClient ClientConnections { get; }

    /// <summary>The virtual hosts, exchanges and bindings of AMQP 0-9-1 clients.</summary>
    public IExchangeClient Exchanges { get; }

    /// <summary>The balancer and maintenance mode.</summary>
    internal BalancerClient Balancer { get; }

    /// <summary>The Raft state of each partition replica.</summary>
    internal ReplicaClient Replicas { get; }

    /// <summary>The disk usage of brokers and their replicas.</summary>
    internal DiskClient Disks { get; }

    /// <summary>Consumer groups: their members, offsets and lag.</summary>
    public IGroupClient Groups { get; }

    /// <summary>Share groups: their progress, configs and dead letters.</summary>
    public IQueueClient Queues => QueueClient;

    /// <summary>Offset lookups and leader elections.</summary>
    public IPartitionClient Partitions => PartitionClient;

    /// <summary>The transactions and state of all producers.</summary>
    public ITransactionClient Transactions { get; }

    /// <summary>The configs of topics, groups, brokers and loggers.</summary>
    public IConfigClient Configs { get; }

    internal AdminClient AdminClient { get; }

    internal PartitionClient PartitionClient { get; }

    internal QueueClient QueueClient { get; }

    internal ClientOptions Options => _options;

    internal ConnectionPool Connections => _pool;

    internal MetadataCache MetadataCache => _metadata;

    /// <summary>Creates a client and fetches the cluster's metadata, so that a wrong address fails at once.</summary>
    /// <exception cref="UnreachableException">No bootstrap server responds.</exception>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    /// <exception cref="FormatException">There are no bootstrap servers.</exception>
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
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    /// <exception cref="FormatException">There are no bootstrap servers.</exception>
    public static BrokerClient Create(ClientOptions options) => new(options.Validated());

    /// <summary>Creates a typed producer. An omitted serde is <see cref="Serdes.For{T}"/>.</summary>
    /// <exception cref="ArgumentException">
    /// An option is invalid, or an omitted serde has no built-in default.
    /// </exception>
    public IBrokerProducer<TKey, TValue> CreateProducer<TKey, TValue>(
        ProducerOptions? options = null, ISerde<TKey>? keys = null, ISerde<TValue>? values = null) =>
        new TypedProducer<TKey, TValue>(
            keys ?? Serdes.For<TKey>(), values ?? Serdes.For<TValue>(), CreateProducer(options), ownsProducer: true);

    /// <summary>Creates a typed consumer. An omitted serde is <see cref="Serdes.For{T}"/>.</summary>
    /// <exception cref="ArgumentException">
    /// An option is invalid, or an omitted serde has no built-in default.
    /// </exception>
    public IBrokerConsumer<TKey, TValue> CreateConsumer<TKey, TValue>(
        ConsumerOptions? options = null, ISerde<TKey>? keys = null, ISerde<TValue>? values = null)
    {
        ConsumerOptions settings = Resolve(options).WithDefaults(OffsetResetPolicy.Earliest);
        return new TypedConsumer<TKey, TValue>(
            _options, settings, _pool, _metadata, keys ?? Serdes.For<TKey>(), values ?? Serdes.For<TValue>());
    }

    /// <summary>Creates a member of a share group. An omitted serde is <see cref="Serdes.For{T}"/>.</summary>
    /// <exception cref="ArgumentException">
    /// An option is invalid, or an omitted serde has no built-in default.
    /// </exception>
    public IQueueConsumer<TKey, TValue> CreateQueueConsumer<TKey, TValue>(
        QueueConsumerOptions options, ISerde<TKey>? keys = null, ISerde<TValue>? values = null) =>
        new QueueConsumer<TKey, TValue>(
            _options, options.Validated(), _metadata, keys ?? Serdes.For<TKey>(),
            values ?? Serdes.For<TValue>());

    /// <summary>Creates a member of a share group that returns keys and values as bytes.</summary>
    public IQueueConsumer<byte[], byte[]> CreateQueueConsumer(QueueConsumerOptions options) =>
        CreateQueueConsumer<byte[], byte[]>(options);

    /// <summary>Creates a client for request and reply. An omitted serde is <see cref="Serdes.For{T}"/>.</summary>
    /// <exception cref="ArgumentException">
    /// An option is invalid or makes the producer transactional, or an omitted serde has no built-in default.
    /// </exception>
    public IBrokerRequester<TRequest, TReply> CreateRequester<TRequest, TReply>(
        ProducerOptions? options = null, ISerde<TRequest>? requests = null, ISerde<TReply>? replies = null)
    {
        if (options?.TransactionalId is not null)
            throw new ArgumentException("a request cannot be part of a transaction; omit TransactionalId");
        (requests, replies) = (requests ?? Serdes.For<TRequest>(), replies ?? Serdes.For<TReply>());
        Producer producer = CreateProducer(options);
        producer.JoinsCalls = false;
        TypedProducer<string, TRequest> typed = new(Serdes.For<string>(), requests, producer, ownsProducer: false);
        return new Requester<TRequest, TReply>(
            producer, typed, new(this, replies), _options.Clock, _metadata.Time);
    }

    /// <summary>Creates a producer of raw bytes.</summary>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public Producer CreateProducer(ProducerOptions? options = null)
    {
        options = (options ?? ProducerOptions.Default).Validated(_options.CreateLogger());
        Producer producer = new(_options, options, _pool, _metadata);
        _onProducer?.Invoke(producer);
        return producer;
    }

    /// <summary>
    /// Creates a consumer of raw bytes from manually assigned partitions. Groups need a typed consumer.
    /// </summary>
    /// <exception cref="ArgumentException">
    /// An option is invalid, or <see cref="ConsumerOptions.GroupId"/> is set.
    /// </exception>
    public Consumer CreateConsumer(ConsumerOptions? options = null) =>
        new(_options, Resolve(options), _pool, _metadata);

    /// <summary>
    /// Closes the client's connections. It does not flush producers, so dispose those first. A client that a host's
    /// container owns ignores this call.
    /// </summary>
    public ValueTask DisposeAsync() => _isShared ? default : _pool.DisposeAsync();

    /// <summary>Like <c>DisposeAsync</c>, but blocks the calling thread.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    /// <summary>A client that ignores disposal. Its creator closes <see cref="Connections"/>.</summary>
    internal static BrokerClient CreateShared(ClientOptions options, Action<Producer> onProducer) =>
        new(options.Validated()) { _isShared = true, _onProducer = onProducer };

    private ConsumerOptions Resolve(ConsumerOptions? options) =>
        (options ?? ConsumerOptions.Default).Validated(_options.CreateLogger());
}
