using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Discarding;
using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Queues;

/// <summary>
/// In the partitions that this broker leads, deletes the records of a queue that all groups have finished, and
/// dead-letters other groups' unfinished records that retention is waiting to delete.
/// </summary>
internal sealed class QueueCleaner(
    ShareReplicas replicas, ReplicaHost host, ITopicReaders readers, QueueResources resources, TimeSpan checkInterval)
{
    private static readonly TimeSpan MaxInterval = TimeSpan.FromSeconds(30);

    // At most one per partition, so that a partition without a quorum or a disk does not hold up the others.
    private readonly Dictionary<ShareReplica, Task> _running = [];

    // Deletion lags by one pass, which gives a consumer group that has just started the time to commit.
    private Dictionary<ShareReplica, long> _finished = [];

    public async Task RunAsync(CancellationToken token)
    {
        TimeSpan interval = checkInterval < MaxInterval ? checkInterval : MaxInterval;
        using var timer = new PeriodicTimer(interval, SharedTick.Of(resources.Deadlines.Time));
        while (await timer.WaitForNextTickAsync(token))
        {
            foreach (ShareReplica done in _running.Where(each => each.Value.IsCompleted).Select(each => each.Key))
                _running.Remove(done);

            ShareReplica[] led = replicas.InUse();
            Dictionary<ShareReplica, long> deletable = await FindDeletableAsync(led, token);
            foreach (ShareReplica replica in led.Where(replica => !_running.ContainsKey(replica)))
                _running[replica] = CleanAsync(replica, deletable.GetValueOrDefault(replica));
        }
    }

    /// <summary>An additional pass, which deletes no finished records.</summary>
    public Task ExpireNowAsync() => Waiting.AllAsync(replicas.InUse().Select(replica => CleanAsync(replica, 0)));

    private async Task<Dictionary<ShareReplica, long>> FindDeletableAsync(ShareReplica[] led, CancellationToken token)
    {
        Dictionary<ShareReplica, long> earlier = _finished;
        _finished = led.Where(replica => replica.Terms.Kind.OwnsTopic)
            .ToDictionary(replica => replica, replica => replica.Partition.Progress.Start.Value);
        ShareReplica[] due =
            [.. _finished.Keys.Where(each => earlier.GetValueOrDefault(each) > each.Partition.Replica.LogStart.Value)];
        var topics = due.GroupBy(each => each.Topic)
            .ToDictionary(topic => topic.Key, topic => topic.Max(each => each.Partition.Id.Index) + 1);
        foreach (ShareReplica clean in _finished.Keys.Except(due))
            clean.SlowestReader = null;
        if (due.Length == 0 || await readers.FindAsync(topics, token) is not { } found)
            return [];
        return due.ToDictionary(each => each, each => FindDeletable(each, found[each.Topic], earlier[each]));
    }

    /// <summary>Also notes the reader that keeps the most finished jobs.</summary>
    private static long FindDeletable(ShareReplica replica, TopicReaders readers, long finished)
    {
        int index = replica.Partition.Id.Index;
        finished = Math.Min(finished, replica.StartOf(replica.Topic));
        (string? group, long offset) = readers.ShareGroups.Where(each => each != replica.Topic)
            .Select((string? Group, long Offset) (each) => (each, replica.StartOf(each)))
            .Append((readers.SlowestIn(index), readers.Committed[index]))
            .MinBy(each => each.Item2);
        long kept = replica.OffsetGaps.Distance(Math.Max(offset, replica.LogStart), finished);
        replica.SlowestReader = group is not null && kept > 0 ? new(group, kept) : null;
        return Math.Min(offset, finished);
    }

    private async Task CleanAsync(ShareReplica replica, long deletable)
    {
        try
        {
            deletable = Math.Min(deletable, replica.Led().Min(share => share.RememberedFrom) ?? deletable);
            if (deletable > replica.Partition.Replica.LogStart.Value
                && resources.Discards.RulesOf(replica.Partition.Id) is { DeletesFinished: true } rules)
            {
                DeletionAnswer done = await replica.Partition.Replica.DeleteRecordsAsync(new Offset(deletable));
                rules.Broker.Log.Add(
                    $"{replica.Topic}-{replica.Id.Index}", DiscardReason.Finished, done.Deleted,
                    rules.Explain(QueueConfigs.IsQueue), done.LogStart);
            }

            replica.Gaps.Trim([.. replica.Led().Select(share => share.Start).OfType<long>().DefaultIfEmpty()]);
            foreach (SharePartition share in replica.Led())
            {
                share.Maintain();
                if (share.Kind.OwnsRecords)
                    await share.Reader.FindOldestAsync();
                else if (share.Config.DeadLetterTopic is not null && RetentionEnd(replica) is { } end)
                    await share.Reader.ExpireAsync(end);
            }

            replica.HasCleanupFailed = false;
        }
        catch (Exception error)
        {
            replica.HasCleanupFailed = true;
            QueueLog.CleanupFailed(resources.Logger, error, replica.Partition.Id);
        }
    }

    /// <summary>The offset up to which retention would delete, if only a queue's own group could hold it.</summary>
    private long? RetentionEnd(ShareReplica replica)
    {
        if (resources.Discards.RulesOf(replica.Partition.Id) is not { Settings: { Deletes: true } settings } rules
            || host.Find(replica.Partition.Id) is not { } stored)
        {
            return null;
        }

        Offset? expired = replica.Partition.HasEvicted
            ? (replica.Partition.Remote.Expired is { } found && found.Terms == rules.Terms ? found.Below : null)
            : stored.Log.RetentionCut(rules.OlderThan, settings.RetentionBytes, stored.CommitIndex)?.FirstOffset;
        return expired is { Value: > 0 } end
            ? Math.Min(end.Value, rules.DeletesFinished ? replica.StartOf(replica.Topic) : long.MaxValue)
            : null;
    }
}
