using System.Collections.Immutable;
using static Broker.Metadata.TopicConfigDefinition;

namespace Broker.Metadata;

/// <summary>
/// Every config that a group can have. A row in <see cref="All"/> makes a config settable and described. If the broker
/// has a setting named "group." plus the config's name, that setting is its default.
/// </summary>
internal static class GroupConfigTable
{
    public const string ConsumerHeartbeatIntervalMs = "consumer.heartbeat.interval.ms";
    public const string ConsumerSessionTimeoutMs = "consumer.session.timeout.ms";
    public const string StreamsHeartbeatIntervalMs = "streams.heartbeat.interval.ms";
    public const string StreamsInitialRebalanceDelayMs = "streams.initial.rebalance.delay.ms";
    public const string StreamsStandbyReplicas = "streams.num.standby.replicas";
    public const string StreamsSessionTimeoutMs = "streams.session.timeout.ms";

    public static readonly ImmutableArray<TopicConfigDefinition> All =
    [
        Whole("consumer.assignment.interval.ms", 0, 0, int.MaxValue, "No effect: assignments are computed at once.")
            .Keeps,
        Whole(ConsumerHeartbeatIntervalMs, 5_000, 1, int.MaxValue, "How often consumer protocol members heartbeat.")
            .Keeps,
        Whole(
            ConsumerSessionTimeoutMs,
            45_000,
            1,
            int.MaxValue,
            "A consumer protocol member is removed after this long without a heartbeat.").Keeps,
        .. ShareConfigTable.All,
        Whole("streams.assignment.interval.ms", 0, 0, int.MaxValue, "No effect: assignments are computed at once.")
            .Keeps,
        Whole(StreamsHeartbeatIntervalMs, 5_000, 1, int.MaxValue, "How often streams group members heartbeat.").Keeps,
        Whole(
            StreamsInitialRebalanceDelayMs,
            3_000,
            0,
            int.MaxValue,
            "How long an empty streams group waits for more members before it assigns tasks.").Keeps,
        Whole(StreamsStandbyReplicas, 0, 0, int.MaxValue, "The number of standby copies of each stateful task.").Keeps,
        Whole(
            StreamsSessionTimeoutMs,
            45_000,
            1,
            int.MaxValue,
            "A streams group member is removed after this long without a heartbeat.").Keeps,
    ];

    /// <summary>Pairs of numeric configs of which the first must be less than the second.</summary>
    internal static readonly ImmutableArray<(string Lower, string Upper)> Ordered =
    [
        (ConsumerHeartbeatIntervalMs, ConsumerSessionTimeoutMs),
        (ShareConfigTable.HeartbeatIntervalMs, ShareConfigTable.SessionTimeoutMs),
        (StreamsHeartbeatIntervalMs, StreamsSessionTimeoutMs),
    ];

    public static TopicConfigDefinition? Find(string name) => All.FirstOrDefault(config => config.Name == name);
}
