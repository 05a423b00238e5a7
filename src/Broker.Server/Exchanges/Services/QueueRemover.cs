using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Health;
using Broker.Server.Security;

namespace Broker.Server.Exchanges.Services;

/// <summary>
/// Deletes queues on the broker's behalf, and keeps trying through outages. It learns of exclusive queues from the
/// metadata log, so it also finds one whose declaration was committed after its connection closed. Thread-safe.
/// </summary>
/// <param name="self">The broker's own context. Its cancellation ends the retries.</param>
internal sealed class QueueRemover(
    TopologyLog log, IReplicatedQueues replicated, CallContext self, ProcessIncarnation process, TimeProvider time)
    : IMetadataSubscriber
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarningDelay = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();

    /// <summary>The exclusive queues of each open connection, and possibly some deleted ones.</summary>
    private readonly Dictionary<long, List<QueueDeclaration>> _owned = [];
    private readonly Dictionary<TopicId, (Task Done, long? Since)> _removals = [];
    private long _lastConnection;

    /// <summary>Waits until a transient queue's dead letters are written or blocked.</summary>
    public Func<TopicId, Task> AwaitLetters { private get; set; } = static _ => Task.CompletedTask;

    public void Register(HealthConditions health) => health.Add(
        "queue_deletion_stuck", Severity.Warning,
        () => FindStuck().Length is > 0 and int count
            ? $"{count} exclusive or auto-delete queue(s) cannot be deleted; restart stopped brokers"
            : null,
        (image, _) => FindStuck().Select(id => image.FindQueue(id)).OfType<QueueImage>()
            .Select(queue => new Affected(Affected.Queue, queue.Name)));

    public long OpenConnection()
    {
        lock (_gate)
        {
            _owned.Add(++_lastConnection, []);
            return _lastConnection;
        }
    }

    public int CountQueuesOf(long connection)
    {
        ClusterImage image = log.Image;
        lock (_gate)
            return _owned.GetValueOrDefault(connection)?.Count(each => image.FindQueue(each.Id) is not null) ?? 0;
    }

    public Task CloseConnectionAsync(long connection)
    {
        List<QueueDeclaration>? queues;
        lock (_gate)
            _owned.Remove(connection, out queues);
        return Waiting.AllAsync([.. (queues ?? []).Select(RemoveAsync)]);
    }

    /// <summary>Null unless this broker is deleting the queue.</summary>
    public Task? RemovalOf(TopicId queue)
    {
        lock (_gate)
            return _removals.GetValueOrDefault(queue).Done;
    }

    /// <summary>Never fails. After a timeout it returns, and continues in the background.</summary>
    /// <param name="queue">A replicated one that may be in use is left to expire.</param>
    public Task RemoveAsync(QueueDeclaration queue)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        bool isFirst;
        lock (_gate)
            isFirst = _removals.TryAdd(queue.Id, (done.Task, null));
        if (isFirst)
            _ = RetryAsync(queue, done);
        return RemovalOf(queue.Id)?.WithinAsync(self.Timeout, time, CancellationToken.None) ?? Task.CompletedTask;
    }

    void IMetadataSubscriber.Loaded(ClusterImage image) => Track(image, image.Topology.Queues);

    void IMetadataSubscriber.Applied(ClusterImage image, IReadOnlyList<MetadataRecord> records) =>
        Track(image, records.OfType<QueueDeclaration>());

    void IMetadataSubscriber.LeadershipChanged(MetadataLeadership leadership)
    {
    }

    private TopicId[] FindStuck()
    {
        lock (_gate)
        {
            return [.. _removals.Where(each => each.Value.Since is { } at && time.GetElapsedTime(at) > WarningDelay)
                .Select(each => each.Key)];
        }
    }

    private void Track(ClusterImage image, IEnumerable<QueueDeclaration> queues)
    {
        foreach (QueueDeclaration queue in queues.Where(each => each.IsExclusive && each.Process == process))
        {
            List<QueueDeclaration>? owned;
            lock (_gate)
            {
                if (_owned.TryGetValue(queue.Connection, out owned) && owned.Count == owned.Capacity)
                    owned.RemoveAll(each => image.FindQueue(each.Id) is null);
                owned?.Add(queue);
            }

            if (owned is null)
                _ = RemoveLaterAsync(queue);
        }
    }

    /// <summary>A subscriber must not propose on the log's thread.</summary>
    private async Task RemoveLaterAsync(QueueDeclaration queue)
    {
        await Task.Yield();
        await RemoveAsync(queue);
    }

    private async Task RetryAsync(QueueDeclaration queue, TaskCompletionSource done)
    {
        try
        {
            await AwaitLetters(queue.Id);
            long since = time.GetTimestamp();
            lock (_gate)
                _removals[queue.Id] = (done.Task, since);
            while (!await TryRemoveAsync(queue, since))
                await Task.Delay(RetryInterval, time, self.Cancellation);
        }
        catch (Exception stopped) when (stopped is OperationCanceledException or ObjectDisposedException)
        {
            // The broker is stopping. Its transient queues are removed when it is fenced.
        }
        finally
        {
            lock (_gate)
                _removals.Remove(queue.Id);
            done.SetResult();
        }
    }

    private async Task<bool> TryRemoveAsync(QueueDeclaration queue, long since)
    {
        try
        {
            await (queue.Kind.IsInMemory
                ? log.ChangeAsync(self, new DeclarationRemoved(queue))
                : replicated.AutoDeleteAsync(self, queue, since));
            return true;
        }
        catch (ReplyException failure)
        {
            return failure.Code != ReplyCode.InternalError;
        }
    }
}
