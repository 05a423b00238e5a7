namespace Broker.Comparison.Steps;

/// <summary>
/// Keys and values that Kafka 4.3.1 accepts with its default settings, taken from its source and not from this broker's
/// tables. Each key has Kafka's default first, and then its bounds or other choices.
/// </summary>
internal static class KafkaLists
{
    private const string MaxInt = "2147483647";
    private const string MaxLong = "9223372036854775807";

    /// <summary>From LogConfig. The broker key is that of ServerTopicConfigSynonyms, if there is one.</summary>
    private static readonly (string Key, string? BrokerKey, string Values)[] Logs =
    [
        ("cleanup.policy", "log.cleanup.policy", "delete compact compact,delete"),
        ("compression.gzip.level", "compression.gzip.level", "-1 1 9"),
        ("compression.lz4.level", "compression.lz4.level", "9 1 17"),
        ("compression.type", "compression.type", "producer uncompressed gzip snappy lz4 zstd"),
        ("compression.zstd.level", "compression.zstd.level", "3 -131072 22"),
        ("delete.retention.ms", "log.cleaner.delete.retention.ms", $"86400000 0 {MaxLong}"),
        ("file.delete.delay.ms", "log.segment.delete.delay.ms", $"60000 0 {MaxLong}"),
        ("flush.messages", "log.flush.interval.messages", $"{MaxLong} 1"),
        ("flush.ms", "log.flush.interval.ms", $"{MaxLong} 0"),
        ("follower.replication.throttled.replicas", null, " * 0:1,1:1"),
        ("index.interval.bytes", "log.index.interval.bytes", $"4096 0 {MaxInt}"),
        ("leader.replication.throttled.replicas", null, " * 0:1,1:1"),
        ("local.retention.bytes", "log.local.retention.bytes", "-2 0"),
        ("local.retention.ms", "log.local.retention.ms", "-2 0"),
        ("max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms", $"{MaxLong} 1"),
        ("max.message.bytes", "message.max.bytes", $"1048588 0 {MaxInt}"),
        ("message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms", $"3600000 0 {MaxLong}"),
        ("message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms", $"{MaxLong} 0"),
        ("message.timestamp.type", "log.message.timestamp.type", "CreateTime LogAppendTime"),
        ("min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio", "0.5 0 1"),
        ("min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms", $"0 {MaxLong}"),
        ("min.insync.replicas", "min.insync.replicas", "1 2"),
        ("preallocate", "log.preallocate", "false true"),
        ("remote.log.copy.disable", null, "false"),
        ("remote.log.delete.on.disable", null, "false true"),
        ("remote.storage.enable", null, "false"),
        ("retention.bytes", "log.retention.bytes", $"-1 0 {MaxLong}"),
        ("retention.ms", "log.retention.ms", $"604800000 -1 0 {MaxLong}"),
        ("segment.bytes", "log.segment.bytes", $"1073741824 1048576 {MaxInt}"),
        ("segment.index.bytes", "log.index.size.max.bytes", $"10485760 4 {MaxInt}"),
        ("segment.jitter.ms", "log.roll.jitter.ms", $"0 {MaxLong}"),
        ("segment.ms", "log.roll.ms", $"604800000 1 {MaxLong}"),
        ("unclean.leader.election.enable", "unclean.leader.election.enable", "false true"),
    ];

    /// <summary>The rest of DynamicBrokerConfig.ALL_DYNAMIC_CONFIGS, without listeners and security.</summary>
    private static readonly (string Key, string Values)[] Brokers =
    [
        ("background.threads", "10"), ("config.providers", ""), ("cordoned.log.dirs", " *"),
        ("follower.fetch.last.tiered.offset.enable", "false true"),
        ("follower.replication.throttled.rate", $"{MaxLong} 0"),
        ("group.consumer.assignment.interval.ms", "1000 0 15000"),
        ("group.coordinator.cached.buffer.max.bytes", $"1048588 524288 {MaxInt}"),
        ("group.share.assignment.interval.ms", "1000 0 15000"),
        ("group.streams.assignment.interval.ms", "1000 0 15000"),
        ("leader.replication.throttled.rate", $"{MaxLong} 0"), ("log.cleaner.backoff.ms", $"15000 0 {MaxLong}"),
        ("log.cleaner.dedupe.buffer.size", "134217728"), ("log.cleaner.io.buffer.load.factor", "0.9"),
        ("log.cleaner.io.buffer.size", "524288"), ("log.cleaner.io.max.bytes.per.second", "1.7976931348623157E308"),
        ("log.cleaner.threads", "1 2"), ("max.connection.creation.rate", $"{MaxInt} 0"),
        ("max.connections", $"{MaxInt} 0"), ("max.connections.per.ip", $"{MaxInt} 1"),
        ("max.connections.per.ip.overrides", " 127.0.0.1:200 localhost:100"), ("metric.reporters", ""),
        ("num.io.threads", "8"), ("num.network.threads", "3"), ("num.recovery.threads.per.data.dir", "2"),
        ("num.replica.fetchers", "1"), ("producer.id.expiration.ms", $"86400000 1 {MaxInt}"),
        ("remote.fetch.max.wait.ms", "500 1"), ("remote.list.offsets.request.timeout.ms", "30000 1"),
        ("remote.log.index.file.cache.total.size.bytes", "1073741824 1"),
        ("remote.log.manager.copier.thread.pool.size", "10"),
        ("remote.log.manager.copy.max.bytes.per.second", $"{MaxLong} 1"),
        ("remote.log.manager.expiration.thread.pool.size", "10"),
        ("remote.log.manager.fetch.max.bytes.per.second", $"{MaxLong} 1"),
        ("remote.log.manager.follower.thread.pool.size", "2"), ("remote.log.reader.threads", "10"),
        ("replica.alter.log.dirs.io.max.bytes.per.second", $"{MaxLong} 0"),
        ("share.coordinator.cached.buffer.max.bytes", "1048588 524288"),
        ("transaction.partition.verification.enable", "true false"),
    ];

    /// <summary>From GroupConfig, within the brokers' default bounds.</summary>
    private static readonly (string Key, string Values)[] Groups =
    [
        .. from kind in (string[])["consumer", "share", "streams"]
           from each in ((string Key, string Values)[])
           [
               ("assignment.interval.ms", "1000 0 15000"), ("heartbeat.interval.ms", "5000 15000"),
               ("session.timeout.ms", "45000 60000"),
           ]
           select ($"{kind}.{each.Key}", each.Values),
        ("share.auto.offset.reset", "latest earliest by_duration:P1DT2H"), ("share.delivery.count.limit", "5 2 10"),
        ("share.isolation.level", "read_uncommitted read_committed"),
        ("share.partition.max.record.locks", "2000 100 4000"), ("share.record.lock.duration.ms", "30000 15000 60000"),
        ("share.renew.acknowledge.enable", "true false"), ("streams.initial.rebalance.delay.ms", "3000 0"),
        ("streams.num.standby.replicas", "0 2"),
    ];

    public static (sbyte Type, string Key, string Value)[] Configs { get; } =
    [
        .. Expand(Steps.Configs.Topic, Logs.Select(each => (each.Key, each.Values))),
        .. Expand(Steps.Configs.Group, Groups),
        .. Expand(
            Steps.Configs.Broker,
            Logs.Where(each => each.BrokerKey is not null).Select(each => (each.BrokerKey!, each.Values))),
        .. Expand(Steps.Configs.Broker, Brokers),
    ];

    /// <summary>From QuotaConfig.</summary>
    public static (string Entity, string Key, double Value)[] Quotas { get; } =
    [
        .. from entity in (string[])["user", "client-id"]
           from each in ((string Key, double Value)[])
           [
               ("producer_byte_rate", 1), ("producer_byte_rate", long.MaxValue), ("consumer_byte_rate", 1),
               ("consumer_byte_rate", long.MaxValue), ("request_percentage", 0.5), ("request_percentage", int.MaxValue),
               ("controller_mutation_rate", 0.5), ("controller_mutation_rate", int.MaxValue),
           ]
           select (entity, each.Key, each.Value),
        ("ip", "connection_creation_rate", 1), ("ip", "connection_creation_rate", int.MaxValue),
    ];

    private static IEnumerable<(sbyte, string, string)> Expand(
        sbyte type, IEnumerable<(string Key, string Values)> configs) =>
        from config in configs from value in config.Values.Split(' ') select (type, config.Key, value);
}
