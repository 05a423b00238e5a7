using Broker.Metadata;
using Broker.Model;
using Broker.Server.Health;
using Broker.Server.Queues.Transient;

namespace Broker.Server.Queues;

/// <summary>The ways in which jobs get stuck. They are warnings, because the brokers themselves work.</summary>
internal static class QueueHealth
{
    private const long MaxKeptBytes = 1 << 30;

    public static void Register(HealthConditions health, ShareReplicas replicas, TransientQueues transient)
    {
        Add(
            "queue_full",
            () => Partitions(replicas.Limited().Where(replica => replica.Partition.IsFull)),
            "refuse writes at broker.backlog.max.bytes or .records; add workers, remove dead letters or raise it");
        Add(
            "queue_unattended",
            () => Shares(share => share.IsUnattended),
            "have jobs that no worker has fetched for 10 minutes; start the workers");
        Add(
            "queue_held",
            () => Shares(share => share.HasOldHolds),
            "have jobs that an open transaction has held for 10 minutes; end the transaction or fence its producer");
        Add(
            "queue_looping",
            () => Shares(share => share.Has(static machine => machine.HasLoopingRecord)),
            "have a job that consumers keep returning without a counted delivery, or whose headers are too large for "
                + "AMQP 0-9-1; make them fail or reject it, or take it with `broker queue consume`");
        Add(
            "queue_waits_for_retries",
            () => Shares(share => share.Has(static machine => machine.WaitsForRetries)),
            "keep later jobs from their only receiver while failing ones back off; to let them pass, run "
                + "`broker queue configure NAME -c share.retry.overtaking.enable=true`",
            Severity.Note);
        Add(
            "queue_saturated",
            () => Shares(share => share.IsSaturated),
            "lack the memory to deliver new jobs; consume those that match no selector, delay fewer, or add memory");
        Add(
            "queue_index_full",
            () => Shares(share => share.Indexer.IsFull),
            "lack the memory to order their whole backlog, so later jobs wait; add workers or memory",
            Severity.Note);
        Add(
            "queue_deduplication_short",
            () => Shares(share => share.HasShortWindow),
            "lack the memory for the message ids of their whole deduplication window; shorten it, or add memory",
            Severity.Note);
        Add(
            "queue_cleanup_failed",
            () => Partitions(replicas.InUse().Where(replica =>
                replica.HasCleanupFailed || replica.Led().Any(share => share.NeedsIndex && share.Indexer.HasFailed))),
            "cannot index, expire or delete their jobs; the broker's log has the exception");
        Add(
            "dead_letters_blocked",
            () => Shares(share => share.DeadLetters.IsBlocked).Concat(
                from queue in transient.All() where queue.Share.DeadLetters.IsBlocked select new Found(queue.Store.Id)),
            "cannot write their dead letters; `broker queue describe` shows the cause");
        Add(
            "queue_kept_by_reader",
            () => FindReaders(replicas),
            "keep finished jobs that another group has not read; start or delete it, or run `broker queue trim`",
            Severity.Note);

        IEnumerable<Found> Shares(Func<SharePartition, bool> holds) =>
            replicas.Led().Where(holds).Select(share => new Found(share.Store.Id, share.Group));

        static IEnumerable<Found> Partitions(IEnumerable<ShareReplica> all) => all.Select(each => new Found(each.Id));

        void Add(string kind, Func<IEnumerable<Found>> find, string message, Severity severity = Severity.Warning) =>
            health.Add(
                kind, severity, () => find().Count() is > 0 and int n ? $"{n} partition(s) {message}" : null,
                (image, _) => find().SelectMany(each => ResourcesOf(image, each.Partition, each.Group)));
    }

    /// <summary>A queue's own group has the queue's name. A queue in memory has no topic.</summary>
    public static IEnumerable<Affected> ResourcesOf(ClusterImage image, PartitionId partition, string? group)
    {
        QueueImage? queue = image.FindQueue(partition.Topic);
        if (image.FindTopic(partition.Topic) is { } topic)
            yield return Affected.Of(image, topic, partition.Index);
        else if (queue is not null)
            yield return new(Affected.Queue, queue.Name);
        else
            yield break;

        if (group is not null && group != queue?.Name)
            yield return new(Affected.Group, group);
    }

    /// <summary>One for each partition in which a reader keeps enough to matter.</summary>
    private static IEnumerable<Found> FindReaders(ShareReplicas replicas) =>
        from queue in replicas.WithSlowestReader()
        let reader = queue.SlowestReader
        let log = queue.Partition.Replica
        where reader is not null && (queue.Partition.Teams.IsNearLimit
            || log.BytesFrom(log.LogStart) - queue.Partition.BacklogBytes >= MaxKeptBytes)
        select new Found(queue.Id, reader.Group);

    private readonly record struct Found(PartitionId Partition, string? Group = null);
}
