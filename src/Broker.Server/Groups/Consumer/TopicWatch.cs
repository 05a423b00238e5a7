using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;

namespace Broker.Server.Groups.Consumer;

/// <summary>
/// The topic metadata that all groups of a broker share, rebuilt on first use after a metadata change. Thread-safe.
/// </summary>
internal sealed class TopicWatch(IClusterView cluster)
{
    private readonly Lock _gate = new();
    private ClusterImage? _seen;
    private KnownTopics _topics = new(ConsumerGroup.NoTopics, _ => []);

    public KnownTopics Current
    {
        get
        {
            ClusterImage image = cluster.Image;
            lock (_gate)
            {
                if (ReferenceEquals(image, _seen))
                    return _topics;

                _seen = image;
                return _topics = new KnownTopics(ShapesOf(image), partition => RacksOf(image, partition));
            }
        }
    }

    private ImmutableSortedDictionary<string, TopicShape> ShapesOf(ClusterImage image)
    {
        IEnumerable<KeyValuePair<string, TopicShape>> shapes = image.Topics.Select(topic =>
            KeyValuePair.Create(topic.Key, new TopicShape(topic.Value.Id, topic.Value.Partitions.Count)));
        return _topics.Shapes.Count == image.Topics.Count && _topics.Shapes.SequenceEqual(shapes)
            ? _topics.Shapes
            : ConsumerGroup.NoTopics.AddRange(shapes);
    }

    private static IReadOnlyList<string> RacksOf(ClusterImage image, PartitionId partition) =>
        image.FindPartition(partition) is { } found
            ? [.. found.Replicas.Select(replica => image.Brokers.GetValueOrDefault(replica)?.Rack ?? "").Where(
                rack => rack.Length > 0)]
            : [];
}
