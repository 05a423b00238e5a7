namespace Broker.Server.Discarding;

/// <summary>Why data was deleted.</summary>
/// <param name="Name">Stable: a metric label, and a field of the log line.</param>
/// <param name="Items">What is counted.</param>
/// <param name="IsPerJob">It can occur for each job, instead of once per check or request.</param>
internal sealed record DiscardReason(string Name, string Items = "record(s)", bool IsPerJob = false)
{
    public static readonly DiscardReason
        RetentionTime = new("retention_time"),
        RetentionSize = new("retention_size"),
        Compaction = new("compaction"),
        TieringDisabled = new("tiering_disabled"),
        DeleteRecords = new("delete_records"),
        Finished = new("queue_finished", "finished job(s)"),
        Expired = new("queue_ttl", "job(s)", IsPerJob: true),
        Overflow = new("queue_overflow", "job(s)", IsPerJob: true),
        Exhausted = new("queue_delivery_limit", "job(s)", IsPerJob: true),
        Rejected = new("queue_rejected", "job(s)", IsPerJob: true),
        Unroutable = new("queue_unroutable", "message(s)", IsPerJob: true),
        Duplicate = new("queue_duplicate", "job(s)", IsPerJob: true),
        Refused = new("queue_refused", "message(s)", IsPerJob: true),
        Removed = new("queue_removed", "unfinished job(s)"),
        Corrupt = new("queue_corrupt", "message(s)"),
        Purged = new("queue_purge", "job(s)"),
        UnusedQueue = new("queue_unused", "job(s)"),
        Offsets = new("offset_expiry", "committed offset(s)"),
        Producers = new("producer_expiry", "idle producer state(s)"),
        TransactionalIds = new("transactional_id_expiry", "transactional id(s)"),
        BackupPoints = new("backup_retention", "backup point(s)");

    public static readonly IReadOnlyList<DiscardReason> All =
    [
        RetentionTime, RetentionSize, Compaction, TieringDisabled, DeleteRecords, Finished, Expired, Overflow,
        Exhausted, Rejected, Unroutable, Duplicate, Refused, Removed, Corrupt, Purged, UnusedQueue, Offsets, Producers,
        TransactionalIds, BackupPoints,
    ];
}
