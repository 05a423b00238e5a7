using System.Collections.Immutable;
using Broker.Model;

namespace Broker.Tiering.Uploads;

/// <summary>
/// On the metadata leader, deletes the objects of the topics that the metadata lists as deleted. A topic that is merely
/// unknown is left alone: a restore or recovery may have forgotten it.
/// </summary>
internal sealed class DeletedTopicCleaner(UploadResources shared)
{
    private readonly RetriedTask _task = new(shared.Time, (failure, isFirst) =>
    {
        if (isFirst)
            UploadLog.TopicCleanupFailed(shared.Logger, failure.Message);
    });

    private ImmutableDictionary<TopicId, long>? _seen;
    private Func<bool>? _isDue;

    public Task Running => _task.Running;

    public void Tick(CancellationToken cancellation)
    {
        if (!_task.IsReady())
            return;

        ImmutableDictionary<TopicId, long> deleted = shared.Cluster.Image.DeletedTopics;
        if (_isDue is null && !deleted.IsEmpty && deleted != _seen)
            (_seen, _isDue) = (deleted, shared.Grace.Begin());
        if (_isDue?.Invoke() == true)
            _task.Start(CleanAsync, cancellation);
    }

    private async Task CleanAsync(CancellationToken cancellation)
    {
        await shared.Collector.DeleteTopicsAsync(_seen!.ContainsKey, cancellation);
        _isDue = null;
    }
}
