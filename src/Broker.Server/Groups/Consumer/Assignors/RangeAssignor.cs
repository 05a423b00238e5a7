using Broker.Model;

namespace Broker.Server.Groups.Consumer.Assignors;

/// <summary>
/// Gives each subscriber of a topic one range of its partitions. Members have the same order for all topics, so that
/// co-partitioned topics have the same partition numbers, and so the same keys, on one member. Members with a previous
/// assignment keep their order, and new members come last.
/// </summary>
internal sealed class RangeAssignor : IAssignor
{
    public string Name => "range";

    public IReadOnlyList<PartitionSet> Assign(IReadOnlyList<Reader> readers, KnownTopics topics)
    {
        var shares = new List<PartitionId>[readers.Count];
        int[] order =
        [
            .. Enumerable.Range(0, readers.Count)
                .OrderBy(i => readers[i].Had.Count == 0 ? int.MaxValue : readers[i].Had.Min(each => each.Index))
                .ThenBy(i => readers[i].Name, StringComparer.Ordinal),
        ];
        var readersOf = new SortedDictionary<string, List<int>>(StringComparer.Ordinal);
        foreach (int reader in order)
        {
            shares[reader] = [];
            foreach (string topic in readers[reader].Topics)
            {
                if (!readersOf.TryGetValue(topic, out List<int>? those))
                    readersOf.Add(topic, those = []);
                those.Add(reader);
            }
        }

        foreach ((string topic, List<int> those) in readersOf)
        {
            TopicShape shape = topics.Shapes[topic];
            for (int i = 0; i < shape.Partitions; i++)
                shares[those[PlaceOf(i, shape.Partitions, those.Count)]].Add(new PartitionId(shape.Id, i));
        }

        return [.. shares.Select(PartitionSet.Of)];
    }

    // The first members get one extra partition each, until the remainder is used up.
    private static int PlaceOf(int partition, int partitions, int readers)
    {
        (int each, int left) = (partitions / readers, partitions % readers);
        int large = left * (each + 1);
        return partition < large ? partition / (each + 1) : left + ((partition - large) / each);
    }
}
