using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;

namespace Broker.Server.Routing;

/// <summary>A resolved topic or queue. Once it is deleted, calls fail with UNKNOWN_TOPIC_OR_PARTITION.</summary>
/// <param name="Partitions">
/// The count when it was resolved. Writes and receives also use partitions added later.
/// </param>
/// <param name="Kind">A plain topic has that of any other share group.</param>
internal sealed record Destination(string Name, TopicId Id, int Partitions, QueueKind Kind)
{
    /// <summary>The broker that has the queue in its memory; otherwise null.</summary>
    public BrokerId? Owner { get; init; }

    /// <summary>A replicated queue whose topic is deleted counts as having one partition.</summary>
    public static Destination Of(RouteTarget target) =>
        new(target.Topic?.Name ?? target.Queue!.Topic, target.Id, target.Topic?.Partitions.Count ?? 1, target.Kind)
        {
            Owner = target.Kind.IsInMemory ? target.Queue!.Owner : null,
        };

    /// <param name="queue">It must have a topic or a declaration.</param>
    public static Destination Of(QueueImage queue) => Of(new RouteTarget(queue.Topic, queue.Address, IsByName: false));

    public static Destination Of(ClusterImage image, TopicImage topic) =>
        Of(image.TargetOf(topic.Id) with { Topic = topic });
}
