using System.Text.Json.Serialization;
using Broker.Metadata;

namespace Broker.Server.Queues;

/// <summary>The groups that read a topic, as some or all of the coordinators know them.</summary>
/// <param name="Committed">By partition, the lowest offset of any consumer group; long.MaxValue without one.</param>
internal sealed record TopicReaders(long[] Committed, List<string> ShareGroups)
{
    /// <summary>The offsets of each consumer group.</summary>
    public Dictionary<string, long[]> Offsets { get; set; } = [];

    /// <summary>The group of the Kafka Streams application whose internal topic it is.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Generator { get; set; }

    public static TopicReaders None(int partitions) => new([.. Enumerable.Repeat(long.MaxValue, partitions)], []);

    public void Add(TopicReaders other)
    {
        ShareGroups.AddRange(other.ShareGroups);
        for (int i = 0; i < Committed.Length; i++)
            Committed[i] = Math.Min(Committed[i], other.Committed[i]);
        Generator ??= other.Generator;
        foreach ((string group, long[] offsets) in other.Offsets)
            Offsets.TryAdd(group, offsets);
    }

    /// <summary>The consumer group that has the <see cref="Committed"/> offset; null if there is none.</summary>
    public string? SlowestIn(int partition) =>
        Offsets.Where(each => each.Value[partition] == Committed[partition]).Select(each => each.Key)
            .Min(StringComparer.Ordinal);
}

/// <summary>The slowest other reader of a queue's partition, and the finished jobs that it keeps on disk.</summary>
internal sealed record SlowestReader(string Group, long Jobs);

internal interface ITopicReaders
{
    /// <param name="topics">Names and partition counts.</param>
    /// <returns>Null unless every coordinator responded.</returns>
    Task<Dictionary<string, TopicReaders>?> FindAsync(Dictionary<string, int> topics, CancellationToken token);

    /// <summary>Retries while a coordinator is moving or loading. Finds no readers if no group has existed.</summary>
    /// <returns>Null unless every coordinator responded within the timeout.</returns>
    Task<Dictionary<string, TopicReaders>?> FindAsync(
        IEnumerable<TopicImage> topics, TimeSpan timeout, CancellationToken token);
}
