using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;

namespace Broker.Server.Groups.Consumer;

/// <summary>The topic metadata that all groups of a broker share. Thread-safe.</summary>
internal sealed class TopicWatch(IClusterView cluster)
{
    private readonly Lock _gate = new();
    private ClusterImage? _seen;
    private ImageTotals? _totals;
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

                ImageTotals totals = image.Totals;
                IReadOnlyDictionary<string, TopicShape> shapes = _totals is not null && totals.HasSameTopicsAs(_totals)
                    ? _topics.Shapes
                    : new TopicShapes(image.Topics, totals.LastTopicChange);
                (_seen, _totals) = (image, totals);
                return _topics = new KnownTopics(shapes, partition => RacksOf(image, partition));
            }
        }
    }

    private static IReadOnlyList<string> RacksOf(ClusterImage image, PartitionId partition) =>
        image.FindPartition(partition) is { } found
            ? [.. found.Replicas.Select(replica => image.Brokers.GetValueOrDefault(replica)?.Rack ?? "").Where(
                rack => rack.Length > 0)]
            : [];
}
