using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Monitoring;

namespace Broker.HttpApi.Management;

/// <summary>The broker's counts of some queues, by their definitions. The caller has authorized them.</summary>
internal sealed class QueueSurvey(ClusterImage image, QueueDepths depths, Dictionary<TopicId, QueueDepth> found)
{
    /// <summary>An autoscaler takes a missing count for zero, so one queue is awaited through a failover.</summary>
    private static readonly TimeSpan QueueTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Flower waits only two seconds for a list.</summary>
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(1.5);

    public static async Task<QueueSurvey> RunAsync(ApiCall call, IReadOnlyCollection<QueueDefinition> queues)
    {
        (ClusterImage image, QueueDepths depths) = (call.Services.Cluster.Image, call.Admin.Queues.Counter.Depths);
        IEnumerable<TopicId> ids = queues.Select(each => IdOf(image, each)).OfType<TopicId>();
        TimeSpan timeout = queues.Count == 1 ? QueueTimeout : ListTimeout;
        return new(image, depths, await depths.SurveyAsync(ids, findsOldest: false, timeout, call.Token));
    }

    /// <summary>Null unless all its partitions have reported.</summary>
    public QueueDepth? DepthOf(QueueDefinition queue) =>
        IdOf(image, queue) is { } id ? found.GetValueOrDefault(id) : null;

    public BrokerId LeaderOf(QueueDefinition queue) =>
        IdOf(image, queue) is { } id ? depths.LeaderOf(id, partition: 0) : BrokerId.None;

    private static TopicId? IdOf(ClusterImage image, QueueDefinition queue) =>
        image.FindQueue(queue.VirtualHost, queue.Name)?.Id;
}
