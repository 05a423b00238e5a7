namespace Broker.Metadata;

/// <summary>
/// What a cluster has agreed to write. New record kinds wait for a new level, and the level is raised only when every
/// broker knows it, so that a rolling upgrade never shows a broker a record that it can't read.
/// </summary>
internal static class FeatureLevel
{
    /// <summary>The oldest level that stored metadata can have.</summary>
    public const int Oldest = 1;

    /// <summary>
    /// The oldest level at which a broker serves. The metadata leader raises older metadata to it before any replica,
    /// extension or listener starts, so only code that reads stored data meets a lower level.
    /// </summary>
    public const int Floor = 13;

    /// <summary>ACLs and client quotas are stored, and forwarded requests carry their principal.</summary>
    public const int AccessControl = 7;

    /// <summary>The newest level that this build reads and writes.</summary>
    public const int Newest = 14;

    /// <summary>From here on replicas can be moved.</summary>
    public const int Reassignments = 2;

    /// <summary>From here on a broker can be drained.</summary>
    public const int Draining = 2;

    /// <summary>
    /// From here on groups are coordinated: an older broker would keep checkpoints of __consumer_offsets that leave
    /// out what its log says.
    /// </summary>
    public const int Groups = 3;

    /// <summary>From here on a topic may be relaxed: everybody knows how its leaders are elected.</summary>
    public const int Relaxed = 3;

    /// <summary>From here on the configs of a topic can be changed.</summary>
    public const int TopicConfigs = 4;

    /// <summary>
    /// From here on transactions are coordinated: an older broker would keep checkpoints that leave out what is open,
    /// and would show its readers what was aborted.
    /// </summary>
    public const int Transactions = 4;

    /// <summary>
    /// From here on producers go on with another epoch after each transaction (KIP-890, part 2): an older broker that
    /// coordinated would not know with which.
    /// </summary>
    public const int EpochPerTransaction = 5;

    /// <summary>
    /// From here on groups may speak the newer protocol (KIP-848): an older broker would keep checkpoints that leave
    /// out their members.
    /// </summary>
    public const int ConsumerGroups = 5;

    /// <summary>
    /// From here on logs are compacted: an older broker can't read one that was, nor build a replica of it.
    /// </summary>
    public const int Compaction = 5;

    /// <summary>From here on the configs of brokers can be changed while they run.</summary>
    public const int BrokerConfigs = 6;

    /// <summary>Group configs, and the topic and broker configs that an older broker would ignore.</summary>
    public const int ExtendedConfigs = 7;

    /// <summary>A broker's registration can be removed.</summary>
    public const int UnregisterBroker = 7;

    /// <summary>Small entries may be durable only in the shared journal, which an older broker would ignore.</summary>
    public const int SharedJournal = 8;

    /// <summary>Share groups, their configs and their delivery state are stored.</summary>
    public const int ShareGroups = 8;

    /// <summary>Queue topics, backlog limits, and the partition counts with which share groups started.</summary>
    public const int Queues = 9;

    /// <summary>
    /// Markers carry their transaction's number, and a transaction can begin while the previous one is being ended.
    /// </summary>
    public const int OverlappingTransactions = 9;

    /// <summary>Share state can hold acknowledgements until their transaction ends.</summary>
    public const int TransactionalAcknowledgements = 9;

    /// <summary>Tiered topics, and their manifests in logs and checkpoints.</summary>
    public const int TieredStorage = 9;

    /// <summary>The metadata records the cluster's claim to its remote storage prefix.</summary>
    public const int RemoteStorageClaims = 9;

    /// <summary>Continuous backup: its peer call and its objects.</summary>
    public const int Backups = 9;

    /// <summary>Backups are repaired object by object, and points may be thinned, pinned or unproven.</summary>
    public const int VerifiedBackups = 10;

    /// <summary>A topic can be restored into the running cluster, and serves no clients meanwhile.</summary>
    public const int TopicRestores = 10;

    /// <summary>Small backup objects share packs, and small tiered uploads take turns.</summary>
    public const int PackedBackups = 10;

    /// <summary>The balancer, its configs, pinned partitions and maintenance mode.</summary>
    public const int Balancer = 9;

    /// <summary>A metadata leader that resigns asks a successor to campaign at once.</summary>
    public const int MetadataLeadershipTransfer = 9;

    /// <summary>The peer lane over which the HTTP API reaches other brokers.</summary>
    public const int ClientTunnels = 8;

    /// <summary>The peer lane of routed calls, and queue locks that last as long as a session.</summary>
    public const int RoutingLanes = 9;

    /// <summary>The schema registry's topic, the routed call that writes it, and schema validation.</summary>
    public const int SchemaRegistry = 9;

    /// <summary>A subject's validateFields and compatibilityPolicy, and schemas that 1.0.0 cannot parse.</summary>
    public const int SchemaPolicies = 10;

    /// <summary>A committed offset stores its topic's id.</summary>
    public const int OffsetTopicIds = 9;

    /// <summary>Brokers report full state budgets to each other, and old ids of deleted topics are dropped.</summary>
    public const int StateBudgets = 9;

    /// <summary>The metadata stores the built-in replication factor, and why a topic has one replica.</summary>
    public const int DefaultReplication = 10;

    /// <summary>Queues are created and deleted atomically, with write fences in logs and checkpoints.</summary>
    public const int AtomicQueues = 10;

    /// <summary>Order, priority and selectors in share groups; share state with locks, repeats and errors.</summary>
    public const int QueueSemantics = 10;

    /// <summary>Budget sizes and expiry times are dynamic configs, and brokers report who fills a budget.</summary>
    public const int DynamicBudgets = 10;

    /// <summary>The metadata leader carries out a drain, instead of the client that requested it.</summary>
    public const int ManagedDrains = 10;

    /// <summary>A checkpoint may omit old aborted transactions, which are then found by their markers.</summary>
    public const int OmittedAborts = 10;

    /// <summary>Brokers compare their speed, and report a demotion to each other.</summary>
    public const int SlowBrokers = 11;

    /// <summary>A tunnel states that its anonymous caller used a listener that needs no login.</summary>
    public const int OpenListeners = 11;

    /// <summary>A share group can have a consumer timeout, and brokers report and evict stalled consumers.</summary>
    public const int ConsumerTimeouts = 11;

    /// <summary>Purge, TTL, length limit and expiry of a queue, and exclusive and single active consumers.</summary>
    public const int QueuePolicies = 11;

    /// <summary>Share state stores alternating finished and waiting records as bitmaps.</summary>
    public const int DenseShareState = 11;

    /// <summary>Leadership follows leader.racks. An older broker would transfer it back to the first replica.</summary>
    public const int LeaderRacks = 11;

    /// <summary>Brokers store and exchange the progress of their data directories, to detect a rollback.</summary>
    public const int DirectoryHistories = 11;

    /// <summary>A cluster that is created at this level adds the rate of writes to its catch-up rate.</summary>
    public const int AdaptiveCatchUp = 11;

    /// <summary>Team limits, the exchange of partition sizes, and the user to whom a topic is charged.</summary>
    public const int Teams = 11;

    /// <summary>Ids that are used for one checkpoint each, and their producer state, can be evicted.</summary>
    public const int CheckpointIds = 11;

    /// <summary>Streams groups (KIP-1071) and their configs.</summary>
    public const int StreamsGroups = 11;

    /// <summary>Offline commands leave audit notes in the bucket.</summary>
    public const int AuditNotes = 11;

    /// <summary>Virtual hosts, exchanges, declared queues and bindings, and with them AMQP 0-9-1.</summary>
    public const int Exchanges = 11;

    /// <summary>Every broker stores the metadata image and some producer ids, to start without the quorum.</summary>
    public const int ImageCopies = 12;

    /// <summary>Protected names, ACLs on a virtual host, trimming a queue, and counts of dropped messages.</summary>
    public const int Protections = 12;

    /// <summary>A routed receive carries the priority of its consumer.</summary>
    internal const int ConsumerPriorities = 12;

    /// <summary>A new claim to remote storage counts only once a majority of the brokers has read it.</summary>
    public const int ConfirmedClaims = 12;

    /// <summary>The site log in the bucket, and the peer call that closes a site to its clients.</summary>
    public const int Sites = 12;

    /// <summary>Policies, and the report of each queue's length.</summary>
    internal const int Policies = 12;

    /// <summary>The peer calls that list and close connections, and report the rates of exchanges.</summary>
    internal const int Operations = 12;

    /// <summary>The delayed-message and consistent-hash exchange types.</summary>
    internal const int ExchangePlugins = 12;

    /// <summary>A share group can drop the records that repeat a message id.</summary>
    internal const int Deduplication = 12;

    /// <summary>The offsets of topics that a running group has left can expire, and do in a new cluster.</summary>
    internal const int UnsubscribedOffsets = 12;

    /// <summary>An ACL's host can be an address range. An older broker would ignore such a denial.</summary>
    internal const int AclRanges = 12;

    /// <summary>The image stores the level at which its cluster was created.</summary>
    internal const int CreationLevels = 12;

    /// <summary>A redrive leases the dead letters that it copies from their partition's leader.</summary>
    internal const int RedriveLeases = 12;

    /// <summary>The image stores each broker's static settings that can discard data or must agree.</summary>
    internal const int StaticSettings = 13;

    /// <summary>A restore keeps the rules of the cluster that it replaces, and a site switch can be undone.</summary>
    internal const int ReviewedMoves = 13;

    /// <summary>A virtual host has a default queue type, a description and tags.</summary>
    internal const int DefaultQueueTypes = 13;

    /// <summary>A failover with an offset gap moves the offsets of caught-up groups past the gap.</summary>
    public const int OffsetsPastGaps = 13;

    /// <summary>Cordons, dynamic connection and download limits, and the quota on partition changes.</summary>
    internal const int KafkaLimits = 13;

    /// <summary>A subscription's pattern can be longer. An older broker would match no topic with it.</summary>
    internal const int LongPatterns = 13;

    /// <summary>A topic can be the copy of a topic in another cluster, and then refuses other writers.</summary>
    internal const int TopicCopies = 13;

    /// <summary>A policy's pattern can have a lookaround anywhere.</summary>
    internal const int Lookarounds = 13;

    /// <summary>An ACL can name declared queues or exchanges. An older broker would ignore it.</summary>
    internal const int DeclaredAcls = 13;

    /// <summary>A broker that supports this level pauses deletion without a lease, at any cluster level.</summary>
    internal const int PausedDeletion = 13;

    /// <summary>The image lists the configs that override a declared queue's arguments and policies.</summary>
    internal const int QueueOverrides = 13;

    /// <summary>A leader hibernates without a response from its caught-up followers.</summary>
    internal const int SleepNotices = 13;

    /// <summary>The image stores the old passwords of a rotation, and the configured ones that were replaced.</summary>
    internal const int FormerPasswords = 14;
}
