using static Broker.Server.Configuration.SettingRole;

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
    public static readonly SettingTable Table = new();

    private static readonly SettingSection<LegacyOptions> Section =
        new(Table, o => o.Legacy, (o, v) => o with { Legacy = v });

    public static readonly Setting<bool> KeepBacklog = Flag(
        "legacy.amqp.keep.backlog",
        "a durable subscription keeps its backlog when its selector or no-local flag changes")
        .Declare(
            Section, (o, v) => o with { KeepsBacklog = v },
            CanDiscard(
                o => o.Legacy.KeepsBacklog,
                DiscardRule.IfFalse("a subscription loses its backlog when its selector changes")));

    public static readonly Setting<bool> IgnoreSchedules = Flag(
        "legacy.amqp.ignore.schedules",
        "the scheduling properties of ActiveMQ and Artemis neither delay nor reject a message")
        .Declare(Section, (o, v) => o with { IgnoresSchedules = v }, MustAgree(o => o.Legacy.IgnoresSchedules));

    public static readonly Setting<bool> UncountedReleases = Flag(
        "legacy.amqp.uncounted.releases", "a message whose Qpid JMS listener throws is redelivered without a limit")
        .Declare(Section, (o, v) => o with { HasUncountedReleases = v }, MustAgree(o => o.Legacy.HasUncountedReleases));

    public static readonly Setting<bool> PartitionPerLink = Flag(
        "legacy.amqp.partition.per.link", "each link of a session has its own partition, outside transactions")
        .Declare(Section, (o, v) => o with { HasPartitionPerLink = v }, MustAgree(o => o.Legacy.HasPartitionPerLink));

    public static readonly Setting<bool> DetachOversized = Flag(
        "legacy.amqp.detach.oversized", "a message above `amqp.max.message.bytes` detaches its link")
        .Declare(Section, (o, v) => o with { DetachesOnOversize = v }, MustAgree(o => o.Legacy.DetachesOnOversize));

    public static readonly Setting<bool> RefuseMissingQueues = Flag(
        "legacy.amqp.refuse.missing.queues", "`auto.create.topics.enable` creates no queues")
        .Declare(Section, (o, v) => o with { RefusesMissingQueues = v }, MustAgree(o => o.Legacy.RefusesMissingQueues));

    public static readonly Setting<bool> DeleteGroupOnly = Flag(
        "legacy.queue.delete.group.only",
        "deleting a queue without DescribeConfigs on its topic deletes only its share group")
        .Declare(
            Section, (o, v) => o with { DeletesGroupOnly = v },
            CanDiscard(
                o => o.Legacy.DeletesGroupOnly,
                DiscardRule.IfFalse("deleting a queue always deletes its topic")));

    public static readonly Setting<bool> WatchDeadLetters = Flag(
        "legacy.queue.watch.dead.letters",
        "AMQP receivers on `NAME.dlq` and new share groups of that name leave dead letters for a redrive")
        .Declare(Section, (o, v) => o with { WatchesDeadLetters = v }, MustAgree(o => o.Legacy.WatchesDeadLetters));

    public static readonly Setting<bool> CountFinishedJobs = Flag(
        "legacy.queue.count.finished.jobs", "finished jobs after an unfinished one count against a queue's size limit")
        .Declare(Section, (o, v) => o with { CountsFinishedJobs = v }, MustAgree(o => o.Legacy.CountsFinishedJobs));

    public static readonly Setting<bool> ProtobufRules = Flag(
        "legacy.schema.protobuf.rules",
        "the registry accepts Protobuf changes that are readable, but that Confluent's registry refuses")
        .Declare(
            Section, (o, v) => o with { HasRelaxedProtobufRules = v },
            MustAgree(o => o.Legacy.HasRelaxedProtobufRules));

    public static readonly Setting<bool> AvroBytes = Flag(
        "legacy.schema.avro.bytes",
        "the HTTP API returns Avro bytes as a string, except for a `decimal` of up to 38 digits")
        .Declare(Section, (o, v) => o with { PrintsAvroBytes = v }, MustAgree(o => o.Legacy.PrintsAvroBytes));

    private static Setting<bool> Flag(string key, string effect) =>
        SettingKind.Flag(key, false, $"As in [1.0.0](upgrading.md#from-100), {effect}.");
}
