namespace Broker.Server.Configuration;

/// <summary>The behaviors of release 1.0.0 that are switched on. <see cref="LegacySettings"/> describes them.</summary>
internal sealed record LegacyOptions
{
    public bool KeepsBacklog { get; init; }

    public bool IgnoresSchedules { get; init; }

    public bool HasUncountedReleases { get; init; }

    public bool HasPartitionPerLink { get; init; }

    public bool DetachesOnOversize { get; init; }

    public bool RefusesMissingQueues { get; init; }

    public bool DeletesGroupOnly { get; init; }

    public bool WatchesDeadLetters { get; init; }

    public bool CountsFinishedJobs { get; init; }

    public bool HasRelaxedProtobufRules { get; init; }

    public bool PrintsAvroBytes { get; init; }
}

/// <summary>The <c>legacy.*</c> settings. Each restores a behavior of release 1.0.0 that 1.1.0 changed.</summary>
internal static class LegacySettings
{
    private static readonly Setting<bool> KeepBacklog = Flag(
        "legacy.amqp.keep.backlog",
        "a durable subscription keeps its backlog when its selector or no-local flag changes");

    private static readonly Setting<bool> IgnoreSchedules = Flag(
        "legacy.amqp.ignore.schedules",
        "the scheduling properties of ActiveMQ and Artemis neither delay nor reject a message");

    private static readonly Setting<bool> UncountedReleases = Flag(
        "legacy.amqp.uncounted.releases", "a message whose Qpid JMS listener throws is redelivered without a limit");

    private static readonly Setting<bool> PartitionPerLink = Flag(
        "legacy.amqp.partition.per.link", "each link of a session has its own partition, outside transactions");

    private static readonly Setting<bool> DetachOversized = Flag(
        "legacy.amqp.detach.oversized", "a message above `amqp.max.message.bytes` detaches its link");

    private static readonly Setting<bool> RefuseMissingQueues = Flag(
        "legacy.amqp.refuse.missing.queues", "`auto.create.topics.enable` creates no queues");

    private static readonly Setting<bool> DeleteGroupOnly = Flag(
        "legacy.queue.delete.group.only",
        "deleting a queue without DescribeConfigs on its topic deletes only its share group");

    private static readonly Setting<bool> WatchDeadLetters = Flag(
        "legacy.queue.watch.dead.letters",
        "AMQP receivers on `NAME.dlq` and new share groups of that name leave dead letters for a redrive");

    private static readonly Setting<bool> CountFinishedJobs = Flag(
        "legacy.queue.count.finished.jobs", "finished jobs after an unfinished one count against a queue's size limit");

    private static readonly Setting<bool> ProtobufRules = Flag(
        "legacy.schema.protobuf.rules",
        "the registry accepts Protobuf changes that are readable, but that Confluent's registry refuses");

    private static readonly Setting<bool> AvroBytes = Flag(
        "legacy.schema.avro.bytes",
        "the HTTP API returns Avro bytes as a string, except for a `decimal` of up to 38 digits");

    public static IReadOnlyList<SettingDefinition> All { get; } =
    [
        KeepBacklog, IgnoreSchedules, UncountedReleases, PartitionPerLink, DetachOversized, RefuseMissingQueues,
        DeleteGroupOnly, WatchDeadLetters, CountFinishedJobs, ProtobufRules, AvroBytes,
    ];

    public static LegacyOptions Read(SettingValues values) => new()
    {
        KeepsBacklog = values.Get(KeepBacklog),
        IgnoresSchedules = values.Get(IgnoreSchedules),
        HasUncountedReleases = values.Get(UncountedReleases),
        HasPartitionPerLink = values.Get(PartitionPerLink),
        DetachesOnOversize = values.Get(DetachOversized),
        RefusesMissingQueues = values.Get(RefuseMissingQueues),
        DeletesGroupOnly = values.Get(DeleteGroupOnly),
        WatchesDeadLetters = values.Get(WatchDeadLetters),
        CountsFinishedJobs = values.Get(CountFinishedJobs),
        HasRelaxedProtobufRules = values.Get(ProtobufRules),
        PrintsAvroBytes = values.Get(AvroBytes),
    };

    private static Setting<bool> Flag(string key, string effect) =>
        SettingKind.Flag(key, false, $"As in [1.0.0](upgrading.md#from-100), {effect}.");
}
