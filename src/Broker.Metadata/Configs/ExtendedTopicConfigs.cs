using System.Collections.Immutable;
using System.Globalization;
using Broker.Model;
using static Broker.Metadata.TopicConfigDefinition;
using static Broker.Metadata.TopicConfigTable;

namespace Broker.Metadata;

/// <summary>Kafka's topic configs for compression, flushing, compaction lag, timestamps and throttles.</summary>
internal static class ExtendedTopicConfigs
{
    private const long Never = long.MaxValue;
    private const string Level = "The level at which the broker recompresses batches when compression.type is ";

    public static readonly ImmutableArray<TopicConfigDefinition> Definitions =
    [
        Custom(
            GzipLevel,
            TopicConfigType.Int,
            "-1",
            "a whole number from 1 to 9, or -1",
            text => int.TryParse(text, CultureInfo.InvariantCulture, out int level) && level is -1 or (>= 1 and <= 9),
            Level + "gzip.").Keeps,
        Whole(Lz4Level, 9, 1, 17, Level + "lz4.").Keeps,
        Whole(ZstdLevel, 3, -131_072, 22, Level + "zstd.").Keeps,
        Whole(FlushMessages, Never, 1, Never, "A relaxed topic flushes once this many records are unflushed.").Keeps,
        Whole(FlushMs, Never, 0, Never, "The longest time for which a relaxed topic leaves a record unflushed.").Keeps,
        Whole(MaxCompactionLagMs, Never, 1, Never, "A record of this age is compacted whatever the dirty ratio.")
            .Discards,
        Whole(SegmentJitterMs, 0, 0, Never, "The most that is subtracted from segment.ms, to spread segment rolls.")
            .Keeps,
        Whole(
            MessageTimestampAfterMaxMs,
            TimestampDefaults.AfterMaxMs,
            0,
            Never,
            "How far a record's CreateTime timestamp may be ahead of the broker's clock.").Keeps,
        Whole(
            MessageTimestampBeforeMaxMs,
            TimestampDefaults.BeforeMaxMs,
            0,
            Never,
            "How far a record's CreateTime timestamp may be behind the broker's clock.").Keeps,
        Whole(
            MessageTimestampDifferenceMaxMs,
            Never,
            0,
            Never,
            "Removed in Kafka 4.0. Caps both message.timestamp.before.max.ms and message.timestamp.after.max.ms.")
            .Keeps,
        Replicas(LeaderThrottledReplicas, $"Replicas that send at no more than {ReplicationThrottles.LeaderRate}."),
        Replicas(
            FollowerThrottledReplicas, $"Replicas that catch up at no more than {ReplicationThrottles.FollowerRate}."),
    ];

    /// <summary>Null if the individually valid configs agree with each other.</summary>
    public static Refusal? Validate(ImmutableSortedDictionary<string, string> configs)
    {
        var settings = TopicSettings.From(configs);
        return settings.MinCompactionLagMs > settings.MaxCompactionLagMs
            ? Refusal.OfConfig(
                MinCompactionLagMs,
                $"Topic config '{MinCompactionLagMs}' is {settings.MinCompactionLagMs}; it must not exceed "
                + $"'{MaxCompactionLagMs}', which is {settings.MaxCompactionLagMs}.")
            : null;
    }

    private static TopicConfigDefinition Replicas(string name, string documentation) => Custom(
        name,
        TopicConfigType.List,
        "",
        "a list of partition:broker pairs such as 0:1,1:2, or * for all replicas",
        text => ReplicationThrottles.ParseReplicas(text) is not null,
        documentation).Keeps;
}
