using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Controller;

/// <summary>
/// The transient queues that ended with their broker's process. The metadata lists them until that broker is fenced or
/// registers again, which needs the metadata quorum. Thread-safe.
/// </summary>
internal sealed class LostQueues(IClusterView cluster)
{
    private volatile Filtered? _last;

    public static bool Contains(IClusterView cluster, TopicId id) =>
        cluster.Image.FindQueue(id)?.Owner is { } owner && cluster.HasExited(owner);

    /// <summary>The current image without these queues and their bindings.</summary>
    public ClusterImage ExcludeFromImage()
    {
        ClusterImage image = cluster.Image;
        BrokerId[] exited = [.. image.Brokers.Keys.Where(cluster.HasExited)];
        if (exited.Length == 0)
            return image;
        if (_last is not { } last || !ReferenceEquals(last.Source, image) || !last.Exited.SequenceEqual(exited))
            _last = last = new(image, exited, image with { Topology = image.Topology.WithoutQueuesOf(exited) });
        return last.Result;
    }

    private sealed record Filtered(ClusterImage Source, BrokerId[] Exited, ClusterImage Result);
}
