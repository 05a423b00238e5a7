using System.Collections.Immutable;
using Broker.Metadata;

namespace Broker.Server.Controller;

/// <summary>Records which partitions were placed manually.</summary>
internal static class PinPlanner
{
    /// <summary>Extends a plan that creates partitions with explicit assignments so that it pins them.</summary>
    public static Plan PinCreated(Plan plan) => plan.Records switch
    {
        [TopicCreated topic] => Plan.Of(
            topic, new PartitionsPinned(topic.Topic, Range(0, topic.Partitions.Length), true)),
        [PartitionsAdded added] => Plan.Of(
            added, new PartitionsPinned(added.Topic, Range(added.First, added.Partitions.Length), true)),
        _ => plan,
    };

    /// <summary>The records for the pins that granted requests change.</summary>
    public static IEnumerable<MetadataRecord> Change(ClusterImage image, IEnumerable<ReassignmentWish> granted) =>
        from request in granted
        where request.Pin != PinChange.Keep
        let topic = image.Topics[request.Topic]
        let isPinned = request.Pin == PinChange.Pin
        where topic.Partitions[request.Partition].IsPinned != isPinned
        group request.Partition by (topic.Id, IsPinned: isPinned) into changed
        select new PartitionsPinned(changed.Key.Id, [.. changed], changed.Key.IsPinned);

    private static ImmutableArray<int> Range(int first, int count) => [.. Enumerable.Range(first, count)];
}
