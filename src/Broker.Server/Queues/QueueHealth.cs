using Broker.Server.Health;

namespace Broker.Server.Queues;

/// <summary>The ways in which jobs get stuck or lost. They are warnings, because the brokers themselves work.</summary>
internal static class QueueHealth
{
    private const string KeptByReader = "queue_kept_by_reader";
    private const long MaxKeptBytes = 1 << 30;

    public static void Register(HealthConditions health, ShareReplicas replicas)
    {
        Add(
            "queue_full",
            () => replicas.Limited().Count(replica => replica.Partition.IsFull),
            "refuse writes at broker.backlog.max.bytes or .records; add workers, remove dead letters or raise it");
        Add(
            "queue_unattended",
            () => replicas.Led().Count(share => share.IsUnattended),
            "have jobs that no worker has fetched for 10 minutes; start the workers");
        Add(
            "queue_held",
            () => replicas.Led().Count(share => share.HasOldHolds),
            "have jobs that an open transaction has held for 10 minutes; end the transaction or fence its producer");
        Add(
            "queue_looping",
            () => replicas.Led().Count(share => share.HasLoopingRecord),
            "have a job that consumers keep returning without a counted delivery; make them fail or reject it");
        Add(
            "queue_waits_for_retries",
            () => replicas.Led().Count(share => share.WaitsForRetries),
            "keep later jobs from their only receiver while failing ones back off; to let them pass, run "
                + "`broker queue configure NAME -c share.retry.overtaking.enable=true`");
        Add(
            "queue_saturated",
            () => replicas.Led().Count(share => share.IsSaturated),
            "lack the memory to deliver new jobs; consume those that match no selector, delay fewer, or add memory");
        Add(
            "queue_index_full",
            () => replicas.Led().Count(share => share.Indexer.IsFull),
            "lack the memory to order their whole backlog, so later jobs wait; add workers or memory");
        Add(
            "queue_deduplication_short",
            () => replicas.Led().Count(share => share.HasShortWindow),
            "lack the memory for the message ids of their whole deduplication window; shorten it, or add memory");
        Add(
            "queue_cleanup_failed",
            () => replicas.InUse().Count(replica =>
                replica.HasCleanupFailed || replica.Led().Any(share => share.NeedsIndex && share.Indexer.HasFailed)),
            "cannot index, expire or delete their jobs; the broker's log has the exception");
        Add(
            "dead_letters_blocked",
            () => replicas.Led().Count(share => share.DeadLetters.IsBlocked),
            "cannot write their dead letters; `broker queue describe` shows the cause");
        Add(
            "queue_discards",
            () => replicas.Led().Count(share => share.HasDiscardedRecently),
            "lost unfinished records of a share group in the last 10 minutes; give the group a dead-letter topic");
        Add(
            KeptByReader,
            () => FindReaders(replicas).Count(),
            "keep finished jobs that another group has not read; start or delete it, or run `broker queue trim`");
        health.AddDetails(() => FindReaders(replicas).Distinct());

        void Add(string kind, Func<int> count, string message) => health.Add(
            kind, Severity.Warning, () => count() is > 0 and int found ? $"{found} partition(s) {message}" : null);
    }

    /// <summary>One for each partition in which a reader keeps enough to matter.</summary>
    private static IEnumerable<HealthDetail> FindReaders(ShareReplicas replicas) =>
        from queue in replicas.WithSlowestReader()
        let reader = queue.SlowestReader
        let log = queue.Partition.Replica
        where reader is not null && (queue.Partition.Teams.IsNearLimit
            || log.BytesFrom(log.LogStart) - queue.Partition.BacklogBytes >= MaxKeptBytes)
        select new HealthDetail(KeptByReader, queue.Topic, $"Group '{reader.Group}' keeps those of '{queue.Topic}'");
}
