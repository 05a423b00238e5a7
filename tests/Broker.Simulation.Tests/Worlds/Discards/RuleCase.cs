using Broker.Server.Discarding;
using Broker.Server.Routing;
using Broker.Server.Services.Configs;

namespace Broker.Simulation.Tests.Worlds.Discards;

/// <summary>A rule that deletes data, with a value that deletes soon and one that keeps everything.</summary>
/// <param name="Scope">The type of the config resource that has the rule.</param>
internal sealed record RuleCase(
    string Name, DiscardReason Reason, sbyte Scope, string Key, string Deletes, string Keeps)
{
    private const sbyte Topic = ConfigResource.Topic, Group = ConfigResource.Group, Brokers = ConfigResource.Broker;
    private const string Queue = "broker.queue=true", DeadLetters = "errors.deadletterqueue.topic.name";

    public static readonly RuleCase[] All =
    [
        new("time", DiscardReason.RetentionTime, Topic, "retention.ms", "3000", "-1") { Setting = "log.retention.ms" },
        new("default", DiscardReason.RetentionTime, Brokers, "log.retention.ms", "3000", "-1"),
        new("size", DiscardReason.RetentionSize, Topic, "retention.bytes", "2048", "-1")
        {
            Setting = "log.retention.bytes",
        },
        new("compaction", DiscardReason.Compaction, Topic, "cleanup.policy", "compact", "delete")
        {
            Setting = "log.cleanup.policy",
        },
        new("tiered", DiscardReason.RetentionTime, Topic, "retention.ms", "8000", "-1")
        {
            Setting = "log.retention.ms",
            TopicConfigs = ["remote.storage.enable=true", "local.retention.bytes=0"],
        },
        new("ttl", DiscardReason.Expired, Group, "share.record.ttl.ms", "3000", "86400000")
        {
            TopicConfigs = [Queue],
            GroupConfigs = [$"{DeadLetters}="],
        },
        new("overflow", DiscardReason.Overflow, Topic, "broker.backlog.max.records", "2", "-1")
        {
            TopicConfigs = [Queue, "broker.backlog.overflow=drop-oldest"],
            GroupConfigs = [$"{DeadLetters}="],
        },
        new("deliveries", DiscardReason.Exhausted, Group, "share.delivery.count.limit", "1", "50")
        {
            Setting = "group.share.delivery.count.limit",
            TopicConfigs = [Queue],
            GroupConfigs = [$"{DeadLetters}="],
            Outcome = Settlement.Release,
        },
        new("rejected", DiscardReason.Rejected, Group, DeadLetters, "", RuleScenario.DeadLetterTopic)
        {
            TopicConfigs = [Queue],
            Outcome = Settlement.Reject,
        },
        new("finished", DiscardReason.Finished, Topic, "broker.queue", "true", "false") { Outcome = Settlement.Accept },
        new("offsets", DiscardReason.Offsets, Brokers, "offsets.retention.minutes", "1", "1000")
        {
            Setting = "offsets.retention.minutes",
            Seconds = 65,
        },
        new("producers", DiscardReason.Producers, Brokers, "producer.id.expiration.ms", "3000", "86400000")
        {
            Setting = "producer.id.expiration.ms",
        },
        new("ids", DiscardReason.TransactionalIds, Brokers, "transactional.id.expiration.ms", "3000", "86400000")
        {
            Setting = "transactional.id.expiration.ms",
        },
    ];

    /// <summary>The rule's key in a broker's file, if it has one.</summary>
    public string? Setting { get; init; }

    public string[] TopicConfigs { get; init; } = [];

    public string[] GroupConfigs { get; init; } = [];

    /// <summary>What a worker does with each job.</summary>
    public Settlement? Outcome { get; init; }

    /// <summary>Enough time for the rule to delete.</summary>
    public int Seconds { get; init; } = 12;

    public bool IsQueue => TopicConfigs.Contains(Queue) || Outcome is not null;

    public static RuleCase Named(string name) => All.Single(each => each.Name == name);
}
