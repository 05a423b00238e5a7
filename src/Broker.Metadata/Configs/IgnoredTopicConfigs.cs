using System.Collections.Immutable;
using static Broker.Metadata.TopicConfigDefinition;

namespace Broker.Metadata;

/// <summary>Kafka topic configs that are validated, stored and described, but have no effect here.</summary>
internal static class IgnoredTopicConfigs
{
    private const string FixedIndex = "No effect: the index has a fixed spacing and grows with its segment.";
    private const string OneFormat = "No effect: records are always stored and served in message format 2.";

    public static readonly ImmutableArray<TopicConfigDefinition> All =
    [
        Whole("file.delete.delay.ms", 60_000, 0, long.MaxValue, "No effect: expired segments are deleted at once.")
            .Keeps,
        Whole("index.interval.bytes", 4096, 0, int.MaxValue, FixedIndex).Keeps,
        Whole("segment.index.bytes", 10 << 20, 4, int.MaxValue, FixedIndex).Keeps,
        Flag("preallocate", false, "No effect: the broker decides how segment files are allocated.").Keeps,
        Flag("message.downconversion.enable", true, OneFormat).Keeps,
        Custom(
            "message.format.version",
            TopicConfigType.String,
            "3.0-IV1",
            "a Kafka version, such as 2.8 or 3.0-IV1",
            text => Version.TryParse(text.Split("-IV")[0], out _),
            OneFormat).Keeps,
    ];
}
