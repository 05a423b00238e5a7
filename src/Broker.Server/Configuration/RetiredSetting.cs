using Broker.Metadata;

namespace Broker.Server.Configuration;

/// <summary>
/// A setting of an earlier release that no longer exists. Its value is ignored with a warning, except for a
/// <c>legacy.*</c> setting that is on: an application may depend on that behavior, and lose data without it.
/// </summary>
/// <param name="now">What the broker does instead.</param>
internal sealed class RetiredSetting(string key, string now) : SettingDefinition(key, null, "any value", now)
{
    private const int MaxLength = 4096;
    private const string ByHeap = "The size follows from the heap and `host.scaling.enable`.";
    private const string ByCores = "The number follows from the cores.";

    public static readonly IReadOnlyList<RetiredSetting> All =
    [
        new("balancer.min.imbalance.bytes", "The value is 64 MiB.") { Dynamic = DynamicScope.ClusterWide },
        new("connection.max.response.bytes", "The size follows from the heap."),
        new("connection.stall.timeout.ms", "The timeout is 30 seconds."),
        new("log.page.cache.trim.enable", "The page cache is always trimmed."),
        new("max.in.flight.requests.per.connection", "The limit is 100."),
        new("num.disk.loops", ByCores),
        new("num.disk.read.threads", ByCores),
        new("queued.max.response.bytes", ByHeap),
        new("raft.heartbeat.ms", "The interval is 100 ms, or a third of `raft.election.min.ms` if that is less."),
        new("raft.tick.ms", "The tick is 50 ms, or the heartbeat interval if that is less."),
        new("reassignment.concurrent.partitions", "The limit is 8."),
        new("remote.storage.max.concurrent.requests", "The limit is 32."),
        new("remote.storage.request.timeout.ms", "An attempt has 30 seconds, and as much again for every 16 MiB."),
        new("replica.catch.up.add.write.rate", "The rate is added unless `replica.catch.up.bytes.per.second` is set."),
        new("replica.rebuild.concurrent.partitions", "The limit is 16."),
        new("request.max.partitions", "The limit is 20,000."),
        new("start.rehearsal.enable", "The broker needs no warm-up."),
        new("tail.cache.bytes", ByHeap),
        new("topic.name.max.length", "The limit is 249, as in Kafka."),
        new("legacy.amqp.detach.oversized", "A message above `amqp.max.message.bytes` is rejected on an open link."),
        new("legacy.amqp.ignore.schedules", "The scheduling properties of ActiveMQ and Artemis take effect."),
        new("legacy.amqp.keep.backlog", "A durable subscription loses its backlog when its selector changes.")
        {
            KeptData = true,
        },
        new("legacy.amqp.partition.per.link", "The links of a session write to the same partition."),
        new("legacy.amqp.refuse.missing.queues", "`auto.create.topics.enable` also creates queues."),
        new("legacy.amqp.uncounted.releases", "A delivery counts when a Qpid JMS listener throws."),
        new("legacy.queue.count.finished.jobs", "With finished jobs, a queue can exceed its size limit."),
        new("legacy.queue.delete.group.only", "Deleting a queue also deletes its topic.") { KeptData = true },
        new("legacy.queue.watch.dead.letters", "A receiver on `NAME.dlq` removes the dead letters that it accepts."),
        new("legacy.schema.avro.bytes", "The HTTP API returns large Avro decimals as numbers, and some bytes as hex."),
        new("legacy.schema.protobuf.rules", "The registry checks Protobuf changes as Confluent's registry does."),
    ];

    /// <summary>Null unless an earlier release could store it as a dynamic config.</summary>
    public DynamicScope? Dynamic { get; private init; }

    /// <summary>Whether the setting, when on, kept data that the broker now discards.</summary>
    public bool KeptData { get; private init; }

    /// <summary>The only dynamic one is a size, which a setup file may write with a unit.</summary>
    public override TopicConfigType Type => Dynamic is null ? TopicConfigType.String : TopicConfigType.Long;

    public static RetiredSetting? Find(string key) => All.FirstOrDefault(setting => setting.Key == key);

    /// <summary>Whether the value requests a behavior that is gone, so that a broker must not start with it.</summary>
    public bool Refuses(string value) =>
        Key.StartsWith("legacy.", StringComparison.Ordinal) && SettingKind.FlagOrNull(value) != false;

    /// <param name="origin">Where the value is set.</param>
    /// <param name="removal">How to remove it, as the end of a sentence.</param>
    public string Refusal(string origin, string removal) =>
        $"{Key}: this setting in {origin} selects a behavior of release 1.0.0 that was removed. {Meaning} Make sure "
        + $"that no application depends on the old behavior, and then {removal}.";

    public void Report(SettingText text, SettingErrors errors, List<string> warnings)
    {
        if (Refuses(text.Value))
            errors.Add(Refusal(text.Origin, "remove the setting"));
        else
            warnings.Add($"{Key} in {text.Origin} is retired and has no effect; remove it. {Meaning}");
    }

    internal override object? Read(string text) => text.Length <= MaxLength ? text : null;
}
