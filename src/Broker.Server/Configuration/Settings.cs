using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration.Authentication;
using Broker.Server.Groups.Moving;

namespace Broker.Server.Configuration;

/// <summary>
/// Every configuration key, except those of the listeners, which the operator names (<see cref="ListenerSettings"/>). A
/// test compares docs/reference/settings.md with this list.
/// </summary>
public static class Settings
{
    private const int MaxFrame = 1 << 30;

    public static readonly Setting<int> BrokerId = SettingKind.Integer(
        "broker.id", null, 0, int.MaxValue,
        "The broker id, unique in the cluster.");

    public static readonly Setting<string> Rack = SettingKind.Text(
        "broker.rack", "", "any text, or empty",
        "The broker's rack; a partition's replicas are spread across racks.");

    public static readonly Setting<string> ReplicaSelector = SettingKind.Choice(
        "replica.selector", "leader", ["leader", "rack"],
        "Which replica consumers fetch from: the leader, or an in-sync replica in the consumer's rack "
        + "(`client.rack`).");

    public static readonly Setting<string> DataDirectory = SettingKind.Text(
        "data.dir", null, "a path",
        "The directory for all of this broker's data; created if missing.");

    public static readonly Setting<HostAndPort?> PeerBind = SettingKind.Address(
        "peer.bind", "0.0.0.0:9192",
        "The address to listen on for inter-broker traffic.");

    public static readonly Setting<HostAndPort?> PeerAdvertised = SettingKind.Address(
        "peer.advertised", "",
        "Where other brokers reach this one; empty: as bound, with this broker's host in place of a wildcard.");

    public static readonly Setting<TimeSpan> PeerConnectTimeout = SettingKind.Milliseconds(
        "peer.connect.timeout.ms", 4_000, 100, 120_000,
        "How long to wait for a name lookup and a TCP connection to another broker, and again for the handshake.");

    public static readonly Setting<int> PeerAppendConnections = SettingKind.Integer(
        "peer.append.connections", 0, 0, 32,
        "Connections to each other broker for large appends, and above 1 as many for frequent small ones; 0: one, "
        + "unless `host.scaling.enable` is set.");

    public static readonly Setting<HostAndPort?> HttpBind = SettingKind.Address(
        "http.bind", "",
        "The HTTP address for health checks and metrics; empty: disabled.");

    public static readonly Setting<IReadOnlyList<MetadataVoter>> Voters = SettingKind.Voters(
        "metadata.voters",
        "The initial metadata voters. After the cluster's first start the list only supplies peer addresses.");

    public static readonly Setting<bool> Rehearsal = SettingKind.Flag(
        "start.rehearsal.enable", true,
        "Has no effect. Accepted so that configurations of earlier releases still load.");

    public static readonly Setting<int> FoundingLevel = SettingKind.Integer(
        "metadata.founding.level", FeatureLevel.Newest, FeatureLevel.Oldest, FeatureLevel.Newest,
        "The initial feature level of a new cluster. Lower it to admit older brokers; `broker cluster finalize` raises "
        + "it later.");

    public static readonly Setting<TimeSpan> MaxMetadataStaleness = SettingKind.Milliseconds(
        "metadata.max.staleness.ms", 0, 0, 365 * 86_400_000L,
        "In a cluster with users or ACLs, how long a broker serves while a metadata quorum that it cannot reach may be "
        + "revoking them; 0: a day if it started without the quorum, and otherwise unlimited.");

    public static readonly Setting<int> Partitions = SettingKind.Integer(
        "num.partitions", 1, 1, 100_000,
        "The default number of partitions of a new topic.");

    public static readonly Setting<int> ReplicationFactor = SettingKind.Integer(
        "default.replication.factor", 1, 1, 100,
        "The default replication factor of a new topic. If not set, a cluster bootstrapped at feature level 10 or "
        + "later uses 3, or the number of metadata voters if that is less.");

    public static readonly Setting<string> AllowedUnreplicated = new(
        "unreplicated.topics.allowed", "", "a list of topic names, each of which may end with `*`",
        "Topics that may have one replica without a [health warning](runbooks.md#unreplicated-topics).",
        text => TopicPatterns.IsValid(text) ? text : null);

    public static readonly Setting<int> MinInSyncReplicas = SettingKind.Integer(
        "min.insync.replicas", 1, 1, 100,
        "The minimum number of in-sync replicas (ISR) that must flush an acks=all write; at least a majority. Topics "
        + "can override it.");

    public static readonly Setting<bool> AutoCreateTopics = SettingKind.Flag(
        "auto.create.topics.enable", false,
        "Whether topics are created automatically on first use.");

    public static readonly Setting<int> TopicNameLength = SettingKind.Integer(
        "topic.name.max.length", 249, 1, 249,
        "The maximum length of a topic name, in characters.");

    public static readonly Setting<TimeSpan> RetentionTime = SettingKind.Milliseconds(
        "log.retention.ms", 604_800_000, -1, long.MaxValue / TimeSpan.TicksPerMillisecond,
        "How long records are retained; -1: no limit. Topics can override it.");

    public static readonly Setting<long> RetentionBytes = SettingKind.Long(
        "log.retention.bytes", -1, -1, long.MaxValue,
        "The maximum bytes retained per partition; -1: no limit. Topics can override it.");

    public static readonly Setting<TimeSpan> RetentionCheckInterval = SettingKind.Milliseconds(
        "log.retention.check.interval.ms", 300_000, 1, int.MaxValue,
        "How often leaders check for expired segments; also the delay before the first check.");

    public static readonly Setting<TimeSpan> ProducerIdExpiration = SettingKind.Milliseconds(
        "producer.id.expiration.ms", 86_400_000, 1, long.MaxValue / TimeSpan.TicksPerMillisecond,
        "How long a partition keeps an idle idempotent producer's state for detecting duplicates.");

    public static readonly Setting<TimeSpan> ClockStepDelay = SettingKind.Milliseconds(
        "clock.step.delay.ms", 300_000, 0, int.MaxValue,
        "How long a jump of the system clock must last before a single broker expires data by the new time.");

    public static readonly Setting<int> SegmentBytes = SettingKind.Integer(
        "log.segment.bytes", MaxFrame, 1 << 20, MaxFrame,
        "The size at which a new log segment is rolled. Topics can override it.");

    public static readonly Setting<TimeSpan> SegmentTime = SettingKind.Milliseconds(
        "log.segment.ms", 604_800_000, 1, long.MaxValue / TimeSpan.TicksPerMillisecond,
        "The age at which a new log segment is rolled. Topics can override it.");

    public static readonly Setting<TimeSpan> ScrubInterval = SettingKind.Milliseconds(
        "log.scrub.interval.ms", 604_800_000, 0, int.MaxValue,
        "How often each broker scrubs its flushed logs for corruption; 0: never.");

    public static readonly Setting<long> ScrubBytes = SettingKind.Long(
        "log.scrub.bytes.per.second", 16_777_216, 65_536, long.MaxValue,
        "The maximum bytes per second that scrubbing reads.");

    public static readonly Setting<TimeSpan> CompactionInterval = SettingKind.Milliseconds(
        "log.cleaner.backoff.ms", 15_000, 0, int.MaxValue,
        "How long the log cleaner sleeps when no log needs compaction; 0: compaction is disabled.");

    public static readonly Setting<long> CompactionBytes = SettingKind.Long(
        "log.cleaner.io.max.bytes.per.second", 67_108_864, 65_536, long.MaxValue,
        "The maximum bytes per second of log cleaner reads and writes combined.");

    public static readonly Setting<long> CompactionTableBytes = SettingKind.Long(
        "log.cleaner.dedupe.buffer.size", 134_217_728, 65_536, long.MaxValue,
        "The log cleaner's memory for deduplication, at 24 bytes per key. Keys that do not fit wait for the next "
        + "pass.");

    public static readonly Setting<int> MessageBytes = SettingKind.Integer(
        "message.max.bytes", 1_048_588, 1, MaxFrame / 2,
        "The maximum size of a record batch. Topics can override it.");

    public static readonly Setting<int> RequestBytes = SettingKind.Integer(
        "socket.request.max.bytes", 104_857_600, 1024, MaxFrame,
        "The maximum size of a request; a larger one closes the connection.");

    public static readonly Setting<int> RequestPartitions = SettingKind.Integer(
        "request.max.partitions", 20_000, 1, 1_000_000,
        "The maximum number of partitions in a produce or fetch request.");

    public static readonly Setting<long> QueuedRequestBytes = SettingKind.Long(
        "queued.max.request.bytes", 268_435_456, 1 << 20, long.MaxValue,
        "Memory for queued client requests; at the limit, the broker pauses reading from clients.");

    public static readonly Setting<long> QueuedResponseBytes = SettingKind.Long(
        "queued.max.response.bytes", 268_435_456, 1 << 20, long.MaxValue,
        "Memory for records in fetch responses; near the limit, fetches return less data.");

    public static readonly Setting<int> ConnectionResponseBytes = SettingKind.Integer(
        "connection.max.response.bytes", 67_108_864, 1 << 16, MaxFrame,
        "The limit on unsent responses per connection, above which its requests are paused.");

    public static readonly Setting<int> FetchBytes = SettingKind.Integer(
        "fetch.max.bytes", 57_671_680, 1024, MaxFrame,
        "The maximum record bytes in a fetch response, even if the client requests more.");

    public static readonly Setting<int> FetchSessions = SettingKind.Integer(
        "max.incremental.fetch.session.cache.slots", 1000, 0, 1_000_000,
        "The maximum number of incremental fetch sessions; a client without one sends full fetch requests.");

    public static readonly Setting<TimeSpan> FetchSessionPatience = SettingKind.Milliseconds(
        "min.incremental.fetch.session.eviction.ms", 120_000, 1, int.MaxValue,
        "The idle time after which any new fetch session may evict a session, and the age after which a larger one "
        + "may.");

    public static readonly Setting<int> Connections = SettingKind.Integer(
        "max.connections", 10_000, 1, 1_000_000,
        "The maximum number of client connections.");

    public static readonly Setting<int> ConnectionsPerAddress = SettingKind.Integer(
        "max.connections.per.ip", 5_000, 1, 1_000_000,
        "The maximum number of connections per IP address.");

    public static readonly Setting<int> InFlight = SettingKind.Integer(
        "max.in.flight.requests.per.connection", 100, 1, 100_000,
        "The maximum number of in-flight requests per connection; further requests wait.");

    public static readonly Setting<TimeSpan> IdleTime = SettingKind.Milliseconds(
        "connections.max.idle.ms", 600_000, 100, int.MaxValue,
        "Connections that are idle for this long are closed.");

    public static readonly Setting<TimeSpan> StallTime = SettingKind.Milliseconds(
        "connection.stall.timeout.ms", 30_000, 100, int.MaxValue,
        "A client that stalls for this long while sending a request or reading responses is disconnected.");

    public static readonly Setting<long> TailCacheBytes = SettingKind.Long(
        "tail.cache.bytes", 134_217_728, 0, long.MaxValue,
        "Memory for caching the latest entries of all partitions, which serves caught-up consumers and followers.");

    public static readonly Setting<long> RemoteCacheBytes = SettingKind.Long(
        "remote.storage.cache.bytes", 134_217_728, 1_048_576, long.MaxValue,
        "Memory for records and indexes downloaded from remote storage, including read-ahead.");

    public static readonly Setting<bool> PageCacheTrim = SettingKind.Flag(
        "log.page.cache.trim.enable", true,
        "Drop log data from the page cache unless it is recent or an active consumer has yet to read it.");

    public static readonly Setting<long> DiskReserveBytes = SettingKind.Long(
        "disk.reserve.bytes", 33_554_432, 0, long.MaxValue,
        "Disk space reserved for votes, metadata, deletions and consumers' progress when the disk is full. It is "
        + "preallocated; records also leave 1% of the disk free, at most 16 times this size. 0: none.");

    public static readonly Setting<TimeSpan> DiskStallTimeout = SettingKind.Milliseconds(
        "disk.stall.timeout.ms", 10_000, 1000, int.MaxValue,
        "A broker whose disk hangs, or stays far slower than its peers', gives up its leaderships within this time.");

    public static readonly Setting<string> DemotesSlowBroker = SettingKind.FlagOrAuto(
        "slow.broker.demotion.enable",
        "Whether this broker gives up its leaderships while its network or CPU makes it far slower than its peers. "
        + "`auto`: unless the cluster was upgraded from a release before 1.2.0.");

    public static readonly Setting<long> JournalBytes = SettingKind.Long(
        "log.journal.bytes", 67_108_864, 0, long.MaxValue,
        "The maximum size of the shared journal, which makes small writes to many partitions durable with one flush. "
        + "The default is for every two disk loops. "
        + "It grows on demand, to at most a quarter of the heap limit; 0: flush each partition separately.");

    public static readonly Setting<TimeSpan> SpareLinger = SettingKind.Milliseconds(
        "raft.spare.linger.ms", 10, 0, 100,
        "How long a busy leader may batch small appends for the followers beyond a majority, which saves CPU time. "
        + "It does so only while commits take less than a quarter of this time. 0: send at once.");

    public static readonly Setting<TimeSpan> Tick = SettingKind.Milliseconds(
        "raft.tick.ms", 50, 1, 10_000,
        "The resolution of partition election and heartbeat timers.");

    public static readonly Setting<TimeSpan> Heartbeat = SettingKind.Milliseconds(
        "raft.heartbeat.ms", 100, 1, 60_000,
        "How often partition leaders send heartbeats.");

    public static readonly Setting<TimeSpan> ElectionMin = SettingKind.Milliseconds(
        "raft.election.min.ms", 600, 2, 600_000,
        "The minimum election timeout of a partition.");

    public static readonly Setting<TimeSpan> ElectionMax = SettingKind.Milliseconds(
        "raft.election.max.ms", 1_200, 3, 600_000,
        "The maximum election timeout of a partition; each replica picks a random value in the range.");

    public static readonly Setting<TimeSpan> MetadataElectionMin = SettingKind.Milliseconds(
        "metadata.election.min.ms", 300, 20, 600_000,
        "The minimum election timeout of the metadata quorum. Both limits are multiplied automatically until this "
        + "one is at least three round trips between the voters.");

    public static readonly Setting<TimeSpan> MetadataElectionMax = SettingKind.Milliseconds(
        "metadata.election.max.ms", 600, 30, 600_000,
        "The maximum election timeout of the metadata quorum; each voter uses its own part of the range.");

    public static readonly Setting<TimeSpan> BrokerSession = SettingKind.Milliseconds(
        "broker.session.timeout.ms", 6_000, 1_000, 600_000,
        "The metadata leader considers a broker down after this long without a heartbeat.");

    public static readonly Setting<TimeSpan> ReplicaLag = SettingKind.Milliseconds(
        "replica.lag.time.max.ms", 10_000, 100, int.MaxValue,
        "A follower that has not caught up with its leader for this long leaves the ISR.");

    public static readonly Setting<int> ConcurrentReassignments = SettingKind.Integer(
        "reassignment.concurrent.partitions", 8, 1, 100_000,
        "The maximum number of partitions led by this broker that copy data to new replicas at a time.");

    public static readonly Setting<long> CatchUpBytes = SettingKind.Long(
        "replica.catch.up.bytes.per.second", 134_217_728, 1_048_576, long.MaxValue,
        "The maximum bytes per second that this broker reads from disk for new or lagging replicas, plus the rate "
        + "of writes if `replica.catch.up.add.write.rate` adds that.");

    public static readonly Setting<string> CatchUpAddsWrites = SettingKind.FlagOrAuto(
        "replica.catch.up.add.write.rate",
        "Whether the rate of writes is added to `replica.catch.up.bytes.per.second`. `auto`: unless that is set, "
        + "or the cluster was upgraded from a release before 1.2.0.");

    public static readonly Setting<bool> RebalanceLeaders = SettingKind.Flag(
        "auto.leader.rebalance.enable", true,
        "Whether leadership returns automatically to the preferred (first) replica.");

    public static readonly Setting<TimeSpan> RebalanceDelay = SettingKind.Milliseconds(
        "leader.rebalance.delay.ms", 30_000, 0, int.MaxValue,
        "How long the preferred replica must be up, with another replica leading, before leadership returns.");

    public static readonly Setting<int> RebalanceRate = SettingKind.Integer(
        "leader.rebalance.rate", 20, 1, 1_000,
        "The maximum preferred leader transfers per broker per second.");

    public static readonly Setting<TimeSpan> ReplicaRebuildDelay = SettingKind.Milliseconds(
        "broker.replica.rebuild.delay.ms", 600_000, 1_000, int.MaxValue,
        "After a broker is down for this long, its replicas are rebuilt elsewhere and no longer block retention. A "
        + "replica that is out of disk space for this long also stops blocking retention.");

    public static readonly Setting<bool> RebuildReplicas = SettingKind.Flag(
        "auto.replica.rebuild.enable", true,
        "Whether a lost broker's replicas are rebuilt on other brokers that have enough disk space.");

    public static readonly Setting<int> ConcurrentRebuilds = SettingKind.Integer(
        "replica.rebuild.concurrent.partitions", 16, 1, 100_000,
        "The maximum number of partitions that the cluster rebuilds at a time.");

    public static readonly Setting<int> OffsetsPartitions = SettingKind.Integer(
        "offsets.topic.num.partitions", 50, 1, 10_000,
        "The number of partitions of `__consumer_offsets`; fixed once the topic is created.");

    public static readonly Setting<int> OffsetsReplicas = SettingKind.Integer(
        "offsets.topic.replication.factor", 3, 1, 100,
        "The replication factor of `__consumer_offsets`; if not set, at most the number of metadata voters. Groups are "
        + "unavailable until that many brokers are up.");

    public static readonly Setting<int> OffsetMetadataLength = SettingKind.Integer(
        "offset.metadata.max.bytes", 4096, 0, MaxFrame,
        "The maximum size of the metadata in an offset commit.");

    public static readonly Setting<int> OffsetsRetention = SettingKind.Integer(
        "offsets.retention.minutes", 10_080, 1, int.MaxValue,
        "How long unused offsets are retained, in minutes; checked every `log.retention.check.interval.ms`.");

    public static readonly Setting<string> ExpireUnsubscribedOffsets = SettingKind.FlagOrAuto(
        "offsets.expire.unsubscribed.enable",
        "Whether a running group's offsets for a topic that it does not subscribe to expire, once its members "
        + "have not changed for an hour. `auto`: unless the cluster was upgraded from a release before 1.3.0.");

    public static readonly Setting<TimeSpan> OffsetCommitTimeout = SettingKind.Milliseconds(
        "offsets.commit.timeout.ms", 5_000, 1, int.MaxValue,
        "How long an offset commit waits for a majority to flush it; after a timeout its outcome is unknown.");

    public static readonly Setting<TimeSpan> GroupInitialRebalanceDelay = SettingKind.Milliseconds(
        "group.initial.rebalance.delay.ms", 3_000, 0, int.MaxValue,
        "How long the coordinator waits for more members before an empty group's first rebalance.");

    public static readonly Setting<TimeSpan> GroupMinSession = SettingKind.Milliseconds(
        "group.min.session.timeout.ms", 6_000, 1, int.MaxValue,
        "The minimum session timeout that a group member may request.");

    public static readonly Setting<TimeSpan> GroupMaxSession = SettingKind.Milliseconds(
        "group.max.session.timeout.ms", 1_800_000, 1, int.MaxValue,
        "The maximum session timeout that a group member may request.");

    public static readonly Setting<int> GroupMaxSize = SettingKind.Integer(
        "group.max.size", int.MaxValue, 1, int.MaxValue,
        "The maximum number of members in a classic group.");

    public static readonly Setting<TimeSpan> ConsumerSession = SettingKind.Milliseconds(
        "group.consumer.session.timeout.ms", 45_000, 1, int.MaxValue,
        "The session timeout of members that use the consumer protocol (KIP-848).");

    public static readonly Setting<TimeSpan> ConsumerHeartbeat = SettingKind.Milliseconds(
        "group.consumer.heartbeat.interval.ms", 5_000, 1, int.MaxValue,
        "The heartbeat interval of consumer protocol members; less than their session timeout.");

    public static readonly Setting<int> ConsumerMaxSize = SettingKind.Integer(
        "group.consumer.max.size", int.MaxValue, 1, int.MaxValue,
        "The maximum number of members in a consumer protocol group.");

    public static readonly Setting<IReadOnlyList<string>> ConsumerAssignors = SettingKind.Names(
        "group.consumer.assignors", "uniform,range", ["uniform", "range"],
        "The server-side assignors that members can select with `group.remote.assignor`; the first is the default.");

    public static readonly Setting<MigrationPolicy> ConsumerMigration = SettingKind.Choice(
        "group.consumer.migration.policy", MigrationPolicy.Bidirectional,
        "Whether a non-empty classic group upgrades when a consumer protocol member joins, and downgrades when the "
        + "last one leaves.");

    public static readonly Setting<int> TransactionPartitions = SettingKind.Integer(
        "transaction.state.log.num.partitions", 50, 1, 10_000,
        "The number of partitions of `__transaction_state`; fixed once the topic is created.");

    public static readonly Setting<int> TransactionReplicas = SettingKind.Integer(
        "transaction.state.log.replication.factor", 3, 1, 100,
        "The replication factor of `__transaction_state`; if not set, at most the number of metadata voters. "
        + "Transactions are unavailable until that many brokers are up.");

    public static readonly Setting<TimeSpan> TransactionMaxTimeout = SettingKind.Milliseconds(
        "transaction.max.timeout.ms", 900_000, 1, int.MaxValue,
        "The maximum transaction timeout that a producer may request.");

    public static readonly Setting<TimeSpan> TransactionalIdExpiration = SettingKind.Milliseconds(
        "transactional.id.expiration.ms", 604_800_000, 1, int.MaxValue,
        "How long an unused transactional id is retained; checked every `log.retention.check.interval.ms`.");

    /// <summary>All of them, in the order in which the documentation lists them.</summary>
    public static readonly IReadOnlyList<SettingDefinition> All =
    [
        BrokerId, Rack, ReplicaSelector, DataDirectory, PeerBind, PeerAdvertised, PeerConnectTimeout,
        PeerAppendConnections, HttpBind, Rehearsal,
        Voters, FoundingLevel, MaxMetadataStaleness,
        Partitions, ReplicationFactor, AllowedUnreplicated, MinInSyncReplicas, AutoCreateTopics, TopicNameLength,
        RetentionTime, RetentionBytes, RetentionCheckInterval, ProducerIdExpiration, ClockStepDelay,
        SegmentBytes, SegmentTime, ScrubInterval, ScrubBytes,
        CompactionInterval, CompactionBytes, CompactionTableBytes, MessageBytes,
        .. TopicDefaultSetting.All, .. SettingAlias.All,
        RequestBytes, RequestPartitions, QueuedRequestBytes, QueuedResponseBytes, ConnectionResponseBytes, FetchBytes,
        FetchSessions, FetchSessionPatience,
        Connections, ConnectionsPerAddress, InFlight, IdleTime, StallTime,
        TailCacheBytes, RemoteCacheBytes, PageCacheTrim,
        DiskReserveBytes, DiskStallTimeout, DemotesSlowBroker, JournalBytes, .. ThreadSettings.All,
        Tick, Heartbeat, SpareLinger, ElectionMin, ElectionMax, MetadataElectionMin, MetadataElectionMax,
        BrokerSession, ReplicaLag, ConcurrentReassignments, CatchUpBytes, CatchUpAddsWrites,
        RebalanceLeaders, RebalanceDelay, RebalanceRate,
        ReplicaRebuildDelay, RebuildReplicas, ConcurrentRebuilds, .. BalancerSettings.All,
        .. RemoteLogSettings.All,
        OffsetsPartitions, OffsetsReplicas, OffsetMetadataLength, OffsetsRetention, ExpireUnsubscribedOffsets,
        OffsetCommitTimeout,
        GroupInitialRebalanceDelay, GroupMinSession, GroupMaxSession, GroupMaxSize,
        ConsumerSession, ConsumerHeartbeat, ConsumerMaxSize, ConsumerAssignors,
        ConsumerMigration, .. StreamsSettings.All, .. ShareSettings.All,
        TransactionPartitions, TransactionReplicas, TransactionMaxTimeout, TransactionalIdExpiration,
        .. RemoteStorageSettings.All,
        .. BackupSettings.All,
        .. SiteSettings.All,
        .. BudgetSettings.All,
        .. AuthorizationSettings.All, .. MonitoringSettings.All, .. HttpApiSettings.All,
        .. AmqpSettings.All, .. SchemaRegistrySettings.All, .. LegacySettings.All, .. SecuritySettings.All,
    ];
}
