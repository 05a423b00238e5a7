using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Exchanges;
using Broker.Server.Controller;
using Broker.Server.Monitoring;

namespace Broker.HttpApi.Management;

/// <summary>The current counts of some queues, from their leaders. The caller has authorized them.</summary>
internal sealed class QueueSurvey(IClusterView cluster)
{
    /// <summary>An autoscaler takes a missing count for zero, so one queue is awaited through a failover.</summary>
    private const int QueueTimeoutMs = 3000;

    /// <summary>Flower waits only two seconds for a list.</summary>
    private const int ListTimeoutMs = 1500;
    private const int PauseMs = 100;
    private const int PartsPerCall = 5_000;

    private readonly ClusterImage _image = cluster.Image;
    private readonly Dictionary<QueuePart, QueueDepth> _depths = [];

    public static Task<QueueSurvey> RunAsync(ApiCall call, IReadOnlyCollection<QueueDefinition> queues) =>
        RunAsync(call, survey => queues.SelectMany(survey.PartsOf), queues.Count == 1 ? QueueTimeoutMs : ListTimeoutMs);

    public static Task<QueueSurvey> RunAsync(ApiCall call, IEnumerable<TopicId> queues) =>
        RunAsync(call, survey => queues.SelectMany(survey.PartsOf), ListTimeoutMs);

    private static async Task<QueueSurvey> RunAsync(
        ApiCall call, Func<QueueSurvey, IEnumerable<QueuePart>> wanted, int timeoutMs)
    {
        QueueSurvey survey = new(call.Services.Cluster);
        QueuePart[] missing = [.. wanted(survey)];
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(call.Token);
        timeout.CancelAfter(timeoutMs);
        for (int attempt = 0; missing is not [] && !timeout.IsCancellationRequested; attempt++)
        {
            await Task.Delay(attempt == 0 ? 0 : PauseMs, call.Token);
            var results = await Task.WhenAll(
                from ofBroker in missing.GroupBy(survey.LeaderOf)
                where call.Services.Cluster.IsAlive(ofBroker.Key)
                from parts in ofBroker.Chunk(PartsPerCall)
                select ReadAsync(ofBroker.Key, parts));
            foreach ((QueuePart part, QueueDepth? depth) in results.SelectMany(each => each))
            {
                if (depth is not null)
                    survey._depths[part] = depth;
            }

            missing = Array.FindAll(missing, each => !survey._depths.ContainsKey(each) && survey.Exists(each));
        }

        return survey;

        async Task<IEnumerable<(QueuePart, QueueDepth?)>> ReadAsync(BrokerId broker, QueuePart[] parts)
        {
            try
            {
                return parts.Zip(await call.Services.Activity.DepthsAsync(broker, parts, timeout.Token) ?? []);
            }
            catch (OperationCanceledException)
            {
                return [];
            }
        }
    }

    public static QueueDepth Sum(IEnumerable<QueueDepth> depths) => depths.Aggregate(
        new QueueDepth(0, 0, 0),
        (sum, each) =>
            new(sum.Ready + each.Ready, sum.Unacknowledged + each.Unacknowledged, sum.Consumers + each.Consumers));

    /// <summary>Null unless all its partitions have reported.</summary>
    public QueueDepth? DepthOf(QueueDefinition queue) => DepthOf(PartsOf(queue));

    /// <inheritdoc cref="DepthOf(QueueDefinition)"/>
    public QueueDepth? DepthOf(TopicId queue) => DepthOf(PartsOf(queue));

    public BrokerId LeaderOf(QueueDefinition queue) =>
        PartsOf(queue).Select(LeaderOf).FirstOrDefault(BrokerId.None);

    private QueueDepth? DepthOf(IEnumerable<QueuePart> queue) =>
        queue.Select(_depths.GetValueOrDefault).ToArray() is [_, ..] parts && !parts.Contains(null)
            ? Sum(parts!) with { Consumers = parts.Max(each => each!.Consumers) }
            : null;

    private bool Exists(QueuePart part) => cluster.Image.Topology.FindQueue(new TopicId(part.Queue)) is not null;

    private IEnumerable<QueuePart> PartsOf(QueueDefinition queue) =>
        _image.FindQueue(queue.VirtualHost, queue.Name) is { Id: var id } ? PartsOf(id) : [];

    private IEnumerable<QueuePart> PartsOf(TopicId id) =>
        Enumerable.Range(0, _image.FindTopic(id)?.Partitions.Count ?? 1).Select(at => new QueuePart(id.Value, at));

    private BrokerId LeaderOf(QueuePart part) => cluster.Image.FindTopic(new TopicId(part.Queue)) is { } topic
        ? cluster.LeaderOf(topic, part.Partition).Leader
        : _image.Topology.FindQueue(new TopicId(part.Queue))?.Owner ?? BrokerId.None;
}
