using Broker.Metadata;
using Broker.Protocol;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Health;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Queues.Admin;

/// <summary>
/// On the metadata leader, ends the queue deletions whose broker has failed or is too slow. One that has not deleted
/// its topics is rolled back, so producers resume. Any other is finished.
/// </summary>
internal sealed class AbandonedDeletions(
    IClusterView cluster, MetadataWatch watch, QueueDeleter deleter, TimeProvider time)
{
    /// <summary>The longest that a deletion pauses producers, as long as the metadata quorum has a leader.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(2);

    // When this broker first saw each deletion in progress, by its index. Replaced as a whole.
    private volatile Dictionary<long, long> _seen = [];

    // Only the code, because a message may name a group that the reader of the health must not see.
    private volatile ErrorCode _lastError;

    public void Register(HealthConditions health) => health.Add(
        "queue_deletion_stuck", Severity.Warning,
        () => _seen.Keys.Count(IsStuck) is > 0 and int count
            ? $"{count} queue deletion(s) wait for the metadata quorum or a group coordinator; restart stopped brokers"
                + (_lastError is not ErrorCode.None and var code ? $" (last error: {ErrorText.NameOf(code)})" : "")
            : null,
        (image, _) => image.DeletingQueues.Where(each => IsStuck(each.Deletion!.Index))
            .Select(each => new Affected(Affected.Queue, each.Name)));

    public async Task RunAsync(CancellationToken stop)
    {
        CallContext self = CallContext.OfBroker(cluster.Self, stop) with { Timeout = StepTimeout };
        while (true)
        {
            ClusterImage image = watch.Image;
            _seen = image.DeletingQueues.Select(each => each.Deletion!.Index)
                .ToDictionary(index => index, index => _seen.GetValueOrDefault(index, time.GetTimestamp()));
            if (watch.Leadership.Leader == cluster.Self)
            {
                Task[] ending = [.. image.DeletingQueues.Where(each => IsAbandoned(image, each.Deletion!))
                    .Select(each => EndAsync(self, each.Name, each.Deletion!))];
                await Waiting.AllAsync(ending).OrCancelledAsync(stop);
            }

            if (_seen.Count == 0)
                await watch.UntilAsync(next => next.DeletingQueues.Any(), Timeout.InfiniteTimeSpan, stop);
            await Task.Delay(Interval, time, stop);
        }
    }

    private bool IsStuck(long index) =>
        _seen.TryGetValue(index, out long since) && time.GetElapsedTime(since) > 3 * Limit;

    private bool IsAbandoned(ClusterImage image, QueueDeletion deletion) => !cluster.IsAlive(deletion.Broker)
        || image.Brokers.GetValueOrDefault(deletion.Broker)?.Process != deletion.Process
        || time.GetElapsedTime(_seen[deletion.Index]) > Limit;

    /// <summary>After a failure the next round tries again, and health reports a deletion that stays.</summary>
    private async Task EndAsync(CallContext self, string name, QueueDeletion deletion)
    {
        AdminException? failure = await deleter.RollBackAsync(self, name, deletion).FailureAsync()
            ?? await deleter.FinishAsync(self, name).FailureAsync();
        _lastError = failure?.Code ?? ErrorCode.None;
    }
}
