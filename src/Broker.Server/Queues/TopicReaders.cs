namespace Broker.Server.Queues;

/// <summary>The groups that read a topic, as some or all of the coordinators know them.</summary>
/// <param name="Committed">By partition, the lowest offset of any consumer group; long.MaxValue without one.</param>
internal sealed record TopicReaders(long[] Committed, List<string> ShareGroups)
{
    public static TopicReaders None(int partitions) => new([.. Enumerable.Repeat(long.MaxValue, partitions)], []);

    public void Add(TopicReaders other)
    {
        ShareGroups.AddRange(other.ShareGroups);
        for (int i = 0; i < Committed.Length; i++)
            Committed[i] = Math.Min(Committed[i], other.Committed[i]);
    }
}

internal interface ITopicReaders
{
    /// <param name="topics">Names and partition counts.</param>
    /// <returns>Null unless every coordinator responded.</returns>
    Task<Dictionary<string, TopicReaders>?> FindAsync(Dictionary<string, int> topics, CancellationToken token);
}
