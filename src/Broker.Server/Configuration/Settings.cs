using Broker.Metadata;
using Broker.Model;
using Broker.Server.Compaction;
using Broker.Server.Configuration.Authentication;
using Broker.Server.Groups;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Moving;
using Broker.Server.Transactions;
using static Broker.Server.Configuration.SettingRole;

namespace Broker.Server.Configuration;

/// <summary>
/// Every configuration key, except those of the listeners, which the operator names (<see cref="ListenerSettings"/>). A
/// test compares docs/reference/settings.md with this list.
/// </summary>
internal static class Settings
{
    private const int MaxFrame = 1 << 30;
    private const int DefaultBackoffMs = 15_000;

    private static readonly SettingTable Table = new();

    private static readonly SettingSection<TopicOptions> OfTopics =
        new(Table, o => o.Topics, (o, v) => o with { Topics = v });

    private static readonly SettingSection<RequestLimits> OfRequests =
        new(Table, o => o.Requests, (o, v) => o with { Requests = v });

    private static readonly SettingSection<ConnectionLimits> OfConnections =
        new(Table, o => o.Connections, (o, v) => o with { Connections = v });

    private static readonly SettingSection<RaftTimings> OfRaft =
        new(Table, o => o.Raft, (o, v) => o with { Raft = v });

    private static readonly SettingSection<MoveLimits> OfMoves =
        new(Table, o => o.Moves, (o, v) => o with { Moves = v });

    private static readonly SettingSection<RebuildOptions> OfRebuilds =
        new(Table, o => o.Rebuilds, (o, v) => o with { Rebuilds = v });

    private static readonly SettingSection<LeadershipOptions> OfLeadership =
        new(Table, o => o.Leadership, (o, v) => o with { Leadership = v });

    private static readonly SettingSection<ScrubOptions> OfScrub =
        new(Table, o => o.Scrub, (o, v) => o with { Scrub = v });

    private static readonly SettingSection<CompactionOptions> OfCompaction =
        new(Table, o => o.Compaction, (o, v) => o with { Compaction = v });

    private static readonly SettingSection<OffsetOptions> OfOffsets =
        new(Table, o => o.Offsets, (o, v) => o with { Offsets = v });

    private static readonly SettingSection<TransactionOptions> OfTransactions =
        new(Table, o => o.Transactions, (o, v) => o with { Transactions = v });

    private static readonly SettingSection<GroupOptions> OfGroups =
        new(Table, o => o.Groups, (o, v) => o with { Groups = v });

    private static readonly SettingSection<ConsumerGroupOptions> OfConsumers =
        new(Table, o => o.Groups.Consumers, (o, v) => o with { Groups = o.Groups with { Consumers = v } });

    public static readonly Setting<int> BrokerId = SettingKind.Integer(
        "broker.id", null, 0, int.MaxValue,
        "The broker id, unique in the cluster.")
        .Declare(Table.Root, (o, v) => o with { Id = new BrokerId(v) }, Local);

    public static readonly Setting<string> Rack = SettingKind.Text(
        "broker.rack", "", "any text, or empty",
        "The broker's rack; a partition's replicas are spread across racks.")
        .Declare(Table.Root, (o, v) => o with { Rack = v.Length > 0 ? v : null }, Local);

    public static readonly Setting<string> ReplicaSelector = SettingKind.Choice(
        "replica.selector", "leader", ["leader", "rack"],
        "Which replica consumers fetch from: the leader, or an in-sync replica in the consumer's rack "
        + "(`client.rack`).")
        .Declare(Table.Root, (o, v) => o with { HasNearReaders = v == "rack" }, Local);

    public static readonly Setting<string> DataDirectory = SettingKind.Text(
        "data.dir", null, "a path",
        "The directory for all of this broker's data; created if missing.")
        .Declare(Table.Root, (o, v) => o with { DataDirectory = v }, Local);

    public static readonly Setting<HostAndPort?> PeerBind = SettingKind.Address(
        "peer.bind", "0.0.0.0:9192",
        "The address to listen on for inter-broker traffic; if unset, loopback when the advertised address is.")
        .Declare(Table.Root, (o, v) => o with { PeerBind = v.GetValueOrDefault() }, Local);

    public static readonly Setting<HostAndPort?> PeerAdvertised = SettingKind.Address(
        "peer.advertised", "",
        "Where other brokers reach this one; empty: as bound, with this broker's host in place of a wildcard.")
        .Declare(Table.Root, (o, v) => o with { PeerAdvertised = v ?? o.PeerBind }, Local);

    public static readonly Setting<TimeSpan> PeerConnectTimeout = SettingKind.Milliseconds(
        "peer.connect.timeout.ms", 4_000, 100, 120_000,
        "How long to wait for a name lookup and a TCP connection to another broker, and again for the handshake.")
        .Declare(Table.Root, (o, v) => o with { PeerConnectTimeout = v }, Local);

    public static readonly Setting<int> PeerAppendConnections = SettingKind.Integer(
        "peer.append.connections", 0, 0, 32,
        "Connections to each other broker for large appends, and above 1 as many for frequent small ones; 0: one, "
        + "unless `host.scaling.enable` is set.")
        .Declare(Table.Root, (o, v) => o with { PeerAppendConnections = v }, Local);

    public static readonly Setting<HostAndPort?> HttpBind = SettingKind.Address(
        "http.bind", "",
        "The HTTP address for health checks and metrics; empty: disabled.")
        .Declare(Table.Root, (o, v) => o with { HttpBind = v }, Local);

    public static readonly Setting<IReadOnlyList<MetadataVoter>> Voters = SettingKind.Voters(
        "metadata.voters",
        "The initial metadata voters. After the cluster's first start the list only supplies peer addresses.")
        .Declare(Table.Root, (o, v) => o with { MetadataVoters = v }, Local);

    // A file may still have the lower level at which an older release bootstrapped its cluster.
    public static readonly Setting<int> FoundingLevel = new Setting<int>(
        "metadata.founding.level", $"{FeatureLevel.Newest}", SettingKind.Range(FeatureLevel.Floor, FeatureLevel.Newest),
        "The initial feature level of a new cluster. Lower it to admit brokers of the previous release; "
        + $"`broker cluster finalize` raises it later. A value below {FeatureLevel.Floor} counts as that level.",
        text => SettingKind.TryInteger(text, FeatureLevel.Oldest, FeatureLevel.Newest, out long level)
            ? Math.Max((int)level, FeatureLevel.Floor)
            : null)
        .Declare(Table.Root, (o, v) => o with { FoundingLevel = v }, Local);

    public static readonly Setting<TimeSpan> MaxMetadataStaleness = SettingKind.Milliseconds(
        "metadata.max.staleness.ms", 0, 0, 365 * 86_400_000L,
        "In a cluster with users or ACLs, how long a broker serves while a metadata quorum that it cannot reach may be "
        + "revoking them; 0: a day.")
        .Declare(Table.Root, (o, v) => o with { MaxMetadataStaleness = v }, MustAgree(o => o.MaxMetadataStaleness));

    public static readonly Setting<int> Partitions = SettingKind.Integer(
        "num.partitions", 1, 1, 100_000,
        "The default number of partitions of a new topic.")
        .Declare(OfTopics, (o, v) => o with { Partitions = v }, MustAgree(o => o.Topics.Partitions));

    public static readonly Setting<int> ReplicationFactor = SettingKind.Integer(
        "default.replication.factor", 1, 1, 100,
        "The [default replication factor](concepts.md#default-replication-factor) of a new topic. If not set, it is 3, "
        + "or less in a cluster of fewer brokers.")
        .Declare(
            OfTopics, (o, v) => o with { ReplicationFactor = v },
            MustAgree(o => o.Topics.HasReplicationFactor ? o.Topics.ReplicationFactor : ""),
            DynamicScope.ClusterWide,
            ifUnset: o => o with { HasReplicationFactor = false });

    public static readonly Setting<string> AllowedUnreplicated = new Setting<string>(
        "unreplicated.topics.allowed", "", "a list of topic names, each of which may end with `*`",
        "Topics that keep the replicas that a default gave them, instead of being "
        + "[replicated automatically](runbooks.md#unreplicated-topics).",
        text => TopicPatterns.IsValid(text) ? text : null)
        .Declare(OfTopics, (o, v) => o with { AllowedUnreplicated = v }, Local, DynamicScope.ClusterWide);

    public static readonly Setting<int> MinInSyncReplicas = SettingKind.Integer(
        "min.insync.replicas", 1, 1, 100,
        "The minimum number of in-sync replicas (ISR) that must flush an acks=all write; at least a majority. Topics "
        + "can override it.")
        .Declare(
            OfTopics, (o, v) => o with { MinInSyncReplicas = v }, MustAgree(o => o.Topics.MinInSyncReplicas),
            DynamicScope.PerBroker);

    public static readonly Setting<bool> AutoCreateTopics = SettingKind.Flag(
        "auto.create.topics.enable", false,
        "Whether topics are created automatically on first use.")
        .Declare(
            OfTopics, (o, v) => o with { AutoCreate = v }, MustAgree(o => o.Topics.AutoCreate), DynamicScope.PerBroker);

    public static readonly Setting<TimeSpan> RetentionTime = SettingKind.Milliseconds(
        "log.retention.ms", 604_800_000, -1, long.MaxValue / TimeSpan.TicksPerMillisecond,
        "How long records are retained; -1: no limit. Topics can override it.")
        .Declare(
            OfTopics, (o, v) => o with { RetentionTime = v },
            CanDiscard(o => o.Topics.RetentionTime, DiscardRule.LimitOf(TopicConfigTable.RetentionMs)),
            DynamicScope.PerBroker);

    public static readonly Setting<long> RetentionBytes = SettingKind.Long(
        "log.retention.bytes", -1, -1, long.MaxValue,
        "The maximum bytes retained per partition; -1: no limit. Topics can override it.")
        .Declare(
            OfTopics, (o, v) => o with { RetentionBytes = v },
            CanDiscard(o => o.Topics.RetentionBytes, DiscardRule.LimitOf(TopicConfigTable.RetentionBytes)),
            DynamicScope.PerBroker);

    public static readonly Setting<TimeSpan> RetentionCheckInterval = SettingKind.Milliseconds(
        "log.retention.check.interval.ms", 300_000, 1, int.MaxValue,
        "How often leaders check for expired segments; also the delay before the first check.")
        .Declare(OfTopics, (o, v) => o with { RetentionCheckInterval = v }, Local);

    public static readonly Setting<TimeSpan> ProducerIdExpiration = SettingKind.Milliseconds(
        "producer.id.expiration.ms", 86_400_000, 1, long.MaxValue / TimeSpan.TicksPerMillisecond,
        "How long a partition keeps an idle idempotent producer's state for detecting duplicates.")
        .Declare(
            OfTopics, (o, v) => o with { ProducerIdExpiration = v },
            CanDiscard(
                o => o.Topics.ProducerIdExpiration,
                DiscardRule.Limit("the state of idle producers is deleted sooner")),
            DynamicScope.PerBroker);

    public static readonly Setting<TimeSpan> ClockStepDelay = SettingKind.Milliseconds(
        "clock.step.delay.ms", 300_000, 0, int.MaxValue,
        "How long a jump of the system clock must last before a single broker expires data by the new time.")
        .Declare(Table.Root, (o, v) => o with { ClockStepDelay = v }, Local);

    public static readonly Setting<int> SegmentBytes = SettingKind.Integer(
        "log.segment.bytes", MaxFrame, 1 << 20, MaxFrame,
        "The size at which a new log segment is rolled. Topics can override it.")
        .Declare(
            OfTopics, (o, v) => o with { SegmentBytes = v }, MustAgree(o => o.Topics.SegmentBytes),
            DynamicScope.PerBroker);

    public static readonly Setting<TimeSpan> SegmentTime = SettingKind.Milliseconds(
        "log.segment.ms", 604_800_000, 1, long.MaxValue / TimeSpan.TicksPerMillisecond,
        "The age at which a new log segment is rolled. Topics can override it.")
        .Declare(
            OfTopics, (o, v) => o with { SegmentTime = v }, MustAgree(o => o.Topics.SegmentTime),
            DynamicScope.PerBroker);

    public static readonly Setting<TimeSpan> ScrubInterval = SettingKind.Milliseconds(
        "log.scrub.interval.ms", 604_800_000, 0, int.MaxValue,
        "How often each broker scrubs its flushed logs for corruption; 0: never.")
        .Declare(OfScrub, (o, v) => o with { Interval = v }, Local);

    public static readonly Setting<long> ScrubBytes = SettingKind.Long(
        "log.scrub.bytes.per.second", 16_777_216, 65_536, long.MaxValue,
        "The maximum bytes per second that scrubbing reads.")
        .Declare(OfScrub, (o, v) => o with { BytesPerSecond = v }, Local, DynamicScope.PerBroker);

    public static readonly Setting<TimeSpan> CompactionInterval = SettingKind.Milliseconds(
        "log.cleaner.backoff.ms", DefaultBackoffMs, 0, int.MaxValue,
        "How long the log cleaner sleeps when no log needs compaction; 0: compaction is disabled.")
        .Declare(
            OfCompaction, (o, v) => o with { Interval = v },
            CanDiscard(o => o.Compaction.Interval > TimeSpan.Zero ? DefaultBackoffMs : 0, DiscardRule.OffAtZero));

    public static readonly Setting<long> CompactionBytes = SettingKind.Long(
        "log.cleaner.io.max.bytes.per.second", 67_108_864, 65_536, long.MaxValue,
        "The maximum bytes per second of log cleaner reads and writes combined.")
        .Declare(OfCompaction, (o, v) => o with { BytesPerSecond = v }, Local, DynamicScope.PerBroker);

    public static readonly Setting<long> CompactionTableBytes = SettingKind.Long(
        "log.cleaner.dedupe.buffer.size", 134_217_728, 65_536, long.MaxValue,
        "The log cleaner's memory for deduplication, at 24 bytes per key. Keys that do not fit wait for the next "
        + "pass.")
        .Declare(OfCompaction, (o, v) => o with { TableBytes = v }, Local);

    public static readonly Setting<int> MessageBytes = SettingKind.Integer(
        "message.max.bytes", 1_048_588, 1, MaxFrame / 2,
        "The maximum size of a record batch. Topics can override it.")
        .Declare(
            OfTopics, (o, v) => o with { MaxMessageBytes = v }, MustAgree(o => o.Topics.MaxMessageBytes),
            DynamicScope.PerBroker);

    public static readonly Setting<int> RequestBytes = SettingKind.Integer(
        "socket.request.max.bytes", 104_857_600, 1024, MaxFrame,
        "The maximum size of a request; a larger one closes the connection.")
        .Declare(OfRequests, (o, v) => o with { MaxRequestBytes = v }, Local);

    public static readonly Setting<long> QueuedRequestBytes = SettingKind.Long(
        "queued.max.request.bytes", 268_435_456, 1 << 20, long.MaxValue,
        "Memory for queued client requests; at the limit, the broker pauses reading from clients.")
        .Declare(OfRequests, (o, v) => o with { QueuedRequestBytes = v }, Local);

    public static readonly Setting<int> FetchBytes = SettingKind.Integer(
        "fetch.max.bytes", 57_671_680, 1024, MaxFrame,
        "The maximum record bytes in a fetch response, even if the client requests more.")
        .Declare(OfRequests, (o, v) => o with { MaxFetchBytes = v }, Local);

    public static readonly Setting<int> FetchSessions = SettingKind.Integer(
        "max.incremental.fetch.session.cache.slots", 1000, 0, 1_000_000,
        "The maximum number of incremental fetch sessions; a client without one sends full fetch requests.")
        .Declare(OfRequests, (o, v) => o with { FetchSessions = v }, Local);

    public static readonly Setting<TimeSpan> FetchSessionPatience = SettingKind.Milliseconds(
        "min.incremental.fetch.session.eviction.ms", 120_000, 1, int.MaxValue,
        "The idle time after which any new fetch session may evict a session, and the age after which a larger one "
        + "may.")
        .Declare(OfRequests, (o, v) => o with { FetchSessionPatience = v }, Local);

    public static readonly Setting<int> Connections = SettingKind.Integer(
        "max.connections", 10_000, 1, int.MaxValue,
        "The maximum number of client connections.")
        .Declare(OfConnections, (o, v) => o with { MaxConnections = v }, Local, DynamicScope.PerBroker);

    public static readonly Setting<int> ConnectionsPerAddress = SettingKind.Integer(
        "max.connections.per.ip", 5_000, 0, int.MaxValue,
        "The maximum number of connections per IP address. With 0, only the overrides may connect.")
        .Declare(OfConnections, (o, v) => o with { MaxConnectionsPerAddress = v }, Local, DynamicScope.PerBroker);

    internal static readonly Setting<string> ConnectionOverrides = new Setting<string>(
        "max.connections.per.ip.overrides", "", "a list of address:count, or empty",
        "Replaces max.connections.per.ip for these IP addresses. A host name has no effect, and is logged.",
        text => AddressLimits.Parse(text) is null ? null : text)
        .Declare(OfConnections, (o, v) => o with { AddressOverrides = v }, Local, DynamicScope.PerBroker);

    internal static readonly Setting<int> ConnectionRate = SettingKind.Integer(
        "max.connection.creation.rate", int.MaxValue, 0, int.MaxValue,
        "The client connections that a broker accepts per second. Each further one waits for up to a second.")
        .Declare(OfConnections, (o, v) => o with { MaxCreationRate = v }, Local, DynamicScope.PerBroker);

    public static readonly Setting<TimeSpan> IdleTime = SettingKind.Milliseconds(
        "connections.max.idle.ms", 600_000, 100, int.MaxValue,
        "Connections that are idle for this long are closed.")
        .Declare(OfConnections, (o, v) => o with { IdleTime = v }, Local);

    public static readonly Setting<long> RemoteCacheBytes = SettingKind.Long(
        "remote.storage.cache.bytes", 134_217_728, 1_048_576, long.MaxValue,
        "Memory for records and indexes downloaded from remote storage, including read-ahead.")
        .Declare(Table.Root, (o, v) => o with { RemoteCacheBytes = v }, Local);

    public static readonly Setting<long> DiskReserveBytes = SettingKind.Long(
        "disk.reserve.bytes", 33_554_432, 0, long.MaxValue,
        "Disk space reserved for votes, metadata, deletions and consumers' progress when the disk is full. It is "
        + "preallocated; records also leave 1% of the disk free, at most 16 times this size. 0: none.")
        .Declare(Table.Root, (o, v) => o with { DiskReserveBytes = v }, Local);

    public static readonly Setting<TimeSpan> DiskStallTimeout = SettingKind.Milliseconds(
        "disk.stall.timeout.ms", 10_000, 1000, int.MaxValue,
        "A broker whose disk hangs, or stays far slower than its peers', gives up its leaderships within this time.")
        .Declare(Table.Root, (o, v) => o with { DiskStallTimeout = v }, Local);

    public static readonly Setting<string> DemotesSlowBroker = SettingKind.FlagOrAuto(
        "slow.broker.demotion.enable",
        "Whether this broker gives up its leaderships while its network or CPU makes it far slower than its peers. "
        + "`auto` is the same as `true`.")
        .Declare(
            Table.Root, (o, v) => o with { DemotesSlowBroker = SettingKind.FlagOrNull(v) }, Local,
            DynamicScope.PerBroker);

    public static readonly Setting<long> JournalBytes = SettingKind.Long(
        "log.journal.bytes", 67_108_864, 0, long.MaxValue,
        "The maximum size of the shared journal, which makes small writes to many partitions durable with one flush. "
        + "The default is for every two disk loops. "
        + "It grows on demand, to at most a quarter of the heap limit; 0: flush each partition separately.")
        .Declare(Table.Root, (o, v) => o with { JournalBytes = v }, Local);

    public static readonly Setting<TimeSpan> SpareLinger = SettingKind.Milliseconds(
        "raft.spare.linger.ms", 10, 0, 100,
        "How long a busy leader may batch small appends for the followers beyond a majority, which saves CPU time. "
        + "It does so only while commits take less than a quarter of this time. 0: send at once.")
        .Declare(OfRaft, (o, v) => o with { SpareLinger = v }, Local);

    public static readonly Setting<TimeSpan> ElectionMin = SettingKind.Milliseconds(
        "raft.election.min.ms", 600, 2, 600_000,
        "The minimum election timeout of a partition.")
        .Declare(OfRaft, (o, v) => o with { ElectionMin = v }, Local);

    public static readonly Setting<TimeSpan> ElectionMax = SettingKind.Milliseconds(
        "raft.election.max.ms", 1_200, 3, 600_000,
        "The maximum election timeout of a partition; each replica picks a random value in the range.")
        .Declare(OfRaft, (o, v) => o with { ElectionMax = v }, Local);

    public static readonly Setting<TimeSpan> MetadataElectionMin = SettingKind.Milliseconds(
        "metadata.election.min.ms", 300, 20, 600_000,
        "The minimum election timeout of the metadata quorum. Both limits are multiplied automatically until this "
        + "one is at least three round trips between the voters.")
        .Declare(OfRaft, (o, v) => o with { MetadataElectionMin = v }, Local);

    public static readonly Setting<TimeSpan> MetadataElectionMax = SettingKind.Milliseconds(
        "metadata.election.max.ms", 600, 30, 600_000,
        "The maximum election timeout of the metadata quorum; each voter uses its own part of the range.")
        .Declare(OfRaft, (o, v) => o with { MetadataElectionMax = v }, Local);

    public static readonly Setting<TimeSpan> BrokerSession = SettingKind.Milliseconds(
        "broker.session.timeout.ms", 6_000, 1_000, 600_000,
        "The metadata leader considers a broker down after this long without a heartbeat.")
        .Declare(OfRaft, (o, v) => o with { BrokerSession = v }, Local);

    public static readonly Setting<TimeSpan> ReplicaLag = SettingKind.Milliseconds(
        "replica.lag.time.max.ms", 10_000, 100, int.MaxValue,
        "A follower that has not caught up with its leader for this long leaves the ISR.")
        .Declare(OfRaft, (o, v) => o with { ReplicaLag = v }, Local);

    public static readonly Setting<long> CatchUpBytes = SettingKind.Long(
        "replica.catch.up.bytes.per.second", 134_217_728, 1_048_576, long.MaxValue,
        "The maximum bytes per second that this broker reads from disk for new or lagging replicas. If it is not set, "
        + "the rate of writes is added to the default.")
        .Declare(
            OfMoves, (o, v) => o with { CatchUpBytesPerSecond = v, IsCatchUpLimitHard = true }, Local,
            DynamicScope.PerBroker, ifUnset: o => o with { IsCatchUpLimitHard = false });

    public static readonly Setting<bool> RebalanceLeaders = SettingKind.Flag(
        "auto.leader.rebalance.enable", true,
        "Whether leadership returns automatically to the preferred (first) replica.")
        .Declare(OfLeadership, (o, v) => o with { IsRebalanced = v }, Local, DynamicScope.PerBroker);

    public static readonly Setting<TimeSpan> RebalanceDelay = SettingKind.Milliseconds(
        "leader.rebalance.delay.ms", 30_000, 0, int.MaxValue,
        "How long the preferred replica must be up, with another replica leading, before leadership returns.")
        .Declare(OfLeadership, (o, v) => o with { RebalanceDelay = v }, Local);

    public static readonly Setting<int> RebalanceRate = SettingKind.Integer(
        "leader.rebalance.rate", 20, 1, 1_000,
        "The maximum preferred leader transfers per broker per second.")
        .Declare(OfLeadership, (o, v) => o with { RebalanceRate = v }, Local, DynamicScope.PerBroker);

    public static readonly Setting<TimeSpan> ReplicaRebuildDelay = SettingKind.Milliseconds(
        "broker.replica.rebuild.delay.ms", 600_000, 1_000, int.MaxValue,
        "After a broker is down for this long, its replicas are rebuilt elsewhere and no longer block retention. A "
        + "replica that is out of disk space for this long also stops blocking retention.")
        .Declare(OfRebuilds, (o, v) => o with { Delay = v }, Local);

    public static readonly Setting<bool> RebuildReplicas = SettingKind.Flag(
        "auto.replica.rebuild.enable", true,
        "Whether a lost broker's replicas are rebuilt on other brokers that have enough disk space.")
        .Declare(OfRebuilds, (o, v) => o with { IsOn = v }, MustAgree(o => o.Rebuilds.IsOn), DynamicScope.ClusterWide);

    public static readonly Setting<int> OffsetsPartitions = SettingKind.Integer(
        "offsets.topic.num.partitions", 50, 1, 10_000,
        "The number of partitions of `__consumer_offsets`; fixed once the topic is created.")
        .Declare(OfOffsets, (o, v) => o with { TopicPartitions = v }, Local);

    public static readonly Setting<int> OffsetsReplicas = SettingKind.Integer(
        "offsets.topic.replication.factor", 3, 1, 100,
        "The replication factor of `__consumer_offsets`; if not set, at most the number of metadata voters. Groups are "
        + "unavailable until that many brokers are up.")
        .Declare(OfOffsets, (o, v) => o with { TopicReplicas = v }, Local);

    public static readonly Setting<int> OffsetMetadataLength = SettingKind.Integer(
        "offset.metadata.max.bytes", 4096, 0, MaxFrame,
        "The maximum size of the metadata in an offset commit.")
        .Declare(OfOffsets, (o, v) => o with { MaxMetadataLength = v }, MustAgree(o => o.Offsets.MaxMetadataLength));

    public static readonly Setting<int> OffsetsRetention = SettingKind.Integer(
        "offsets.retention.minutes", 10_080, 1, int.MaxValue,
        "How long unused offsets are retained, in minutes; checked every `log.retention.check.interval.ms`.")
        .Declare(
            OfOffsets, (o, v) => o with { Retention = TimeSpan.FromMinutes(v) },
            CanDiscard(
                o => Math.Min(Math.Ceiling(o.Offsets.Retention.TotalMinutes), int.MaxValue),
                DiscardRule.Limit("the offsets of inactive groups are deleted sooner")),
            DynamicScope.PerBroker);

    public static readonly Setting<string> ExpireUnsubscribedOffsets = SettingKind.FlagOrAuto(
        "offsets.expire.unsubscribed.enable",
        "Whether a running group's offsets for a topic that it does not subscribe to expire, once its members "
        + "have not changed for an hour. `auto`: unless the cluster was upgraded from a release before 1.3.0.")
        .Declare(
            OfOffsets, (o, v) => o with { ExpiresUnsubscribed = SettingKind.FlagOrNull(v) },
            CanDiscard(
                o => o.Offsets.ExpiresUnsubscribed,
                DiscardRule.IfTrue("running groups lose old offsets of the topics that they do not subscribe to")),
            DynamicScope.PerBroker);

    public static readonly Setting<TimeSpan> OffsetCommitTimeout = SettingKind.Milliseconds(
        "offsets.commit.timeout.ms", 5_000, 1, int.MaxValue,
        "How long an offset commit waits for a majority to flush it; after a timeout its outcome is unknown.")
        .Declare(OfOffsets, (o, v) => o with { CommitTimeout = v }, Local);

    public static readonly Setting<TimeSpan> GroupInitialRebalanceDelay = SettingKind.Milliseconds(
        "group.initial.rebalance.delay.ms", 3_000, 0, int.MaxValue,
        "How long the coordinator waits for more members before an empty group's first rebalance.")
        .Declare(OfGroups, (o, v) => o with { InitialRebalanceDelay = v }, Local);

    public static readonly Setting<TimeSpan> GroupMinSession = SettingKind.Milliseconds(
        "group.min.session.timeout.ms", 6_000, 1, int.MaxValue,
        "The minimum session timeout that a group member may request.")
        .Declare(OfGroups, (o, v) => o with { MinSessionTimeout = v }, MustAgree(o => o.Groups.MinSessionTimeout));

    public static readonly Setting<TimeSpan> GroupMaxSession = SettingKind.Milliseconds(
        "group.max.session.timeout.ms", 1_800_000, 1, int.MaxValue,
        "The maximum session timeout that a group member may request.")
        .Declare(OfGroups, (o, v) => o with { MaxSessionTimeout = v }, MustAgree(o => o.Groups.MaxSessionTimeout));

    public static readonly Setting<int> GroupMaxSize = SettingKind.Integer(
        "group.max.size", int.MaxValue, 1, int.MaxValue,
        "The maximum number of members in a classic group.")
        .Declare(OfGroups, (o, v) => o with { MaxSize = v }, MustAgree(o => o.Groups.MaxSize));

    public static readonly Setting<TimeSpan> ConsumerSession = SettingKind.Milliseconds(
        "group.consumer.session.timeout.ms", 45_000, 1, int.MaxValue,
        "The session timeout of members that use the consumer protocol (KIP-848).")
        .Declare(OfConsumers, (o, v) => o with { SessionTimeout = v }, Local);

    public static readonly Setting<TimeSpan> ConsumerHeartbeat = SettingKind.Milliseconds(
        "group.consumer.heartbeat.interval.ms", 5_000, 1, int.MaxValue,
        "The heartbeat interval of consumer protocol members; less than their session timeout.")
        .Declare(OfConsumers, (o, v) => o with { HeartbeatInterval = v }, Local);

    public static readonly Setting<int> ConsumerMaxSize = SettingKind.Integer(
        "group.consumer.max.size", int.MaxValue, 1, int.MaxValue,
        "The maximum number of members in a consumer protocol group.")
        .Declare(OfConsumers, (o, v) => o with { MaxSize = v }, MustAgree(o => o.Groups.Consumers.MaxSize));

    public static readonly Setting<IReadOnlyList<string>> ConsumerAssignors = SettingKind.Names(
        "group.consumer.assignors", "uniform,range", ["uniform", "range"],
        "The server-side assignors that members can select with `group.remote.assignor`; the first is the default.")
        .Declare(
            OfConsumers, (o, v) => o with { Assignors = v },
            MustAgree(o => string.Join(',', o.Groups.Consumers.Assignors)));

    public static readonly Setting<MigrationPolicy> ConsumerMigration = SettingKind.Choice(
        "group.consumer.migration.policy", MigrationPolicy.Bidirectional,
        "Whether a non-empty classic group upgrades when a consumer protocol member joins, and downgrades when the "
        + "last one leaves.")
        .Declare(OfConsumers, (o, v) => o with { Migration = v }, MustAgree(o => o.Groups.Consumers.Migration));

    public static readonly Setting<int> TransactionPartitions = SettingKind.Integer(
        "transaction.state.log.num.partitions", 50, 1, 10_000,
        "The number of partitions of `__transaction_state`; fixed once the topic is created.")
        .Declare(OfTransactions, (o, v) => o with { TopicPartitions = v }, Local);

    public static readonly Setting<int> TransactionReplicas = SettingKind.Integer(
        "transaction.state.log.replication.factor", 3, 1, 100,
        "The replication factor of `__transaction_state`; if not set, at most the number of metadata voters. "
        + "Transactions are unavailable until that many brokers are up.")
        .Declare(OfTransactions, (o, v) => o with { TopicReplicas = v }, Local);

    public static readonly Setting<TimeSpan> TransactionMaxTimeout = SettingKind.Milliseconds(
        "transaction.max.timeout.ms", 900_000, 1, int.MaxValue,
        "The maximum transaction timeout that a producer may request.")
        .Declare(OfTransactions, (o, v) => o with { MaxTimeout = v }, MustAgree(o => o.Transactions.MaxTimeout));

    public static readonly Setting<TimeSpan> TransactionalIdExpiration = SettingKind.Milliseconds(
        "transactional.id.expiration.ms", 604_800_000, 1, int.MaxValue,
        "How long an unused transactional id is retained; checked every `log.retention.check.interval.ms`.")
        .Declare(
            OfTransactions, (o, v) => o with { IdExpiration = v },
            CanDiscard(
                o => o.Transactions.IdExpiration,
                DiscardRule.Limit("the state of idle producers is deleted sooner")),
            DynamicScope.PerBroker);

    /// <summary>In the order in which they are bound. No other table's initializer may use this class.</summary>
    internal static readonly IReadOnlyList<SettingDeclaration> Declarations =
    [
        .. new[]
        {
            Table, TopicDefaultSetting.Table, ThreadSettings.Table, BalancerSettings.Table, RemoteLogSettings.Table,
            StreamsSettings.Table, ShareSettings.Table, RemoteStorageSettings.Table, SiteSettings.Table,
            BackupSettings.Table, BudgetSettings.Table, AuthorizationSettings.Table, MonitoringSettings.Table,
            HttpApiSettings.Table, AmqpSettings.Table, SchemaRegistrySettings.Table, SecuritySettings.Table,
        }.SelectMany(table => table.Declarations),
    ];

    /// <summary>All of them, in the order in which the documentation lists them.</summary>
    public static readonly IReadOnlyList<SettingDefinition> All =
    [
        .. Declarations.SelectMany(
            each => SettingAlias.All.Where(alias => alias.Target == each.Key).Prepend(each.Definition)),
    ];

    private static readonly Dictionary<string, SettingDeclaration> ByKey = Declarations.ToDictionary(each => each.Key);

    /// <summary>Finds a setting by its key or an alias.</summary>
    internal static SettingDeclaration? Find(string key) =>
        ByKey.GetValueOrDefault(SettingAlias.Find(key)?.Target ?? key);
}
