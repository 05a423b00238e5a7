using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Uploads;

/// <summary>
/// On the metadata leader, deletes the objects of the topics that the metadata lists as deleted. A topic that is merely
/// unknown is only logged: a restore or recovery may have forgotten it.
/// </summary>
internal sealed class DeletedTopicCleaner(UploadResources shared)
{
    private static readonly TimeSpan BarrierTimeout = TimeSpan.FromSeconds(10);

    private readonly RetriedTask _task = new(shared.Time, (failure, isFirst) =>
    {
        if (isFirst)
            UploadLog.TopicCleanupFailed(shared.Logger, failure.Message);
    });

    private readonly Cleanup _cleanup = new(shared.OwnStore, RemoteKeys.TopicCleanup, shared.Grace);
    private ImmutableDictionary<TopicId, long>? _seen;
    private bool _hasLoggedForgotten;

    public Task Running => _task.Running;

    public void Tick(CancellationToken cancellation)
    {
        if (!_task.IsReady())
            return;

        ImmutableDictionary<TopicId, long> deleted = shared.Cluster.Image.DeletedTopics;
        if (!deleted.IsEmpty && deleted != _seen)
            _cleanup.Request();
        _seen = deleted;
        if (_cleanup.IsDue && shared.MayCollectGarbage)
            _task.Start(CleanAsync, cancellation);
        else if (!_hasLoggedForgotten && ProducerIdEra.Of(shared.Cluster.Image) > 0)
            _task.Start(LogForgottenAsync, cancellation);
    }

    private async Task LogForgottenAsync(CancellationToken cancellation)
    {
        List<ObjectInfo> markers = (await shared.Store.ListAllAsync(RemoteKeys.Markers, cancellation)).OrThrow();

        // With older metadata than the listing, a new topic would look forgotten.
        if (!await shared.Cluster.BarrierAsync(BarrierTimeout, cancellation))
            return;

        ClusterImage image = shared.Cluster.Image;
        foreach (ObjectInfo marker in markers)
        {
            if (RemoteKeys.ParseMarker(marker.Key) is { } topic && image.FindTopic(topic) is null
                && !image.DeletedTopics.ContainsKey(topic))
            {
                UploadLog.TopicForgotten(shared.Logger, RemoteKeys.PrefixOf(topic), marker.Key);
            }
        }

        _hasLoggedForgotten = true;
    }

    private Task CleanAsync(CancellationToken cancellation) => _cleanup.RunAsync(
        shared.Cluster.Image.ClusterId,
        due => shared.Collector.SweepTopicsAsync(_seen!.ContainsKey, due, cancellation),
        cancellation);
}
