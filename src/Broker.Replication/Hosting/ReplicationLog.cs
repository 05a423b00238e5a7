using Broker.Model;
using Broker.Raft;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Replication;

/// <summary>The log messages about Raft groups.</summary>
internal static partial class ReplicationLog
{
    [LoggerMessage(3101, LogLevel.Information, "{Partition}: elected leader in term {Term}")]
    public static partial void Elected(this ILogger log, PartitionId partition, Term term);

    [LoggerMessage(3102, LogLevel.Information, "{Partition}: lost leadership in term {Term}; the leader is {Leader}")]
    public static partial void LostLeadership(this ILogger log, PartitionId partition, Term term, BrokerId leader);

    [LoggerMessage(3103, LogLevel.Information, "{Partition}: replayed {Entries} entries in {Elapsed}")]
    public static partial void Replayed(this ILogger log, PartitionId partition, long entries, TimeSpan elapsed);

    [LoggerMessage(3105, LogLevel.Information, "{Partition}: caught up with the leader and resumed voting")]
    public static partial void Readmitted(this ILogger log, PartitionId partition);

    [LoggerMessage(3106, LogLevel.Error,
        "{Partition}: out of disk space; rejecting writes. Another replica takes over if it has space")]
    public static partial void StorageFull(this ILogger log, PartitionId partition);

    [LoggerMessage(3125, LogLevel.Error,
        "{Partition}: storage failure ({Failure}); rejecting writes and transferring leadership")]
    public static partial void StorageFailed(this ILogger log, PartitionId partition, string failure);

    [LoggerMessage(3107, LogLevel.Information, "{Partition}: the disk accepts writes again")]
    public static partial void StorageRecovered(this ILogger log, PartitionId partition);

    [LoggerMessage(3108, LogLevel.Warning,
        "{Partition}: cannot advance the log start from entry {HeldAt} to {Wanted} until broker {Holder} catches up")]
    public static partial void LogStartHeld(
        this ILogger log, PartitionId partition, BrokerId holder, LogIndex heldAt, LogIndex wanted);

    [LoggerMessage(3109, LogLevel.Critical, "Fatal replication error; stopping the broker")]
    public static partial void Fatal(this ILogger log, Exception failure);

    [LoggerMessage(
        3111, LogLevel.Warning, "{Partition}: cannot read entries {From} to {Last} for broker {Peer}: {Reason}")]
    public static partial void CatchUpFailed(
        this ILogger log, PartitionId partition, LogIndex from, LogIndex last, BrokerId peer, string reason);

    [LoggerMessage(3112, LogLevel.Information, "Transferred leadership of {Count} of {All} partitions in {Elapsed}")]
    public static partial void Drained(this ILogger log, int count, int all, TimeSpan elapsed);

    [LoggerMessage(3114, LogLevel.Error,
        "{Partition}: quarantined a corrupt replica: {Damage}. It cannot vote, lead or join the ISR until it is "
        + "re-replicated")]
    public static partial void Quarantined(this ILogger log, PartitionId partition, LogDamage damage);

    [LoggerMessage(3115, LogLevel.Warning, "{Partition}: failed to write a checkpoint on close: {Reason}")]
    public static partial void CheckpointFailed(this ILogger log, PartitionId partition, string reason);

    [LoggerMessage(3113, LogLevel.Information, "{Partition}: deleted the local replica")]
    public static partial void Deleted(this ILogger log, PartitionId partition);

    [LoggerMessage(3116, LogLevel.Information,
        "{Partition}: broker {Leader} no longer retains the missing entries; installing its snapshot of entry "
        + "{Applied} and restarting the log after entry {Index}")]
    public static partial void BeginsAnew(
        this ILogger log, PartitionId partition, BrokerId leader, LogIndex index, LogIndex applied);

    [LoggerMessage(3117, LogLevel.Warning, "{Partition}: failed to store the leader's snapshot: {Reason}")]
    public static partial void BaseRefused(this ILogger log, PartitionId partition, string reason);

    [LoggerMessage(3132, LogLevel.Warning,
        "{Partition}: the leader's snapshot needs {Bytes} bytes of free disk space. The replica waits for that space")]
    public static partial void SnapshotDoesNotFit(this ILogger log, PartitionId partition, long bytes);

    [LoggerMessage(3122, LogLevel.Warning,
        "{Partition}: power was lost with relaxed durability. Acknowledged records after entry {Index}, offset "
        + "{Offset}, may be missing, so the replica abstains until it has caught up. If a majority lost power, an "
        + "election needs all voters: {Voters}")]
    public static partial void LacksTail(
        this ILogger log, PartitionId partition, LogIndex index, Offset offset, VoterSet voters);

    [LoggerMessage(3123, LogLevel.Error,
        "{Partition}: unclean election in term {Term} after a majority lost power. Records after entry {Index}, "
        + "from offset {Offset} on, may be lost")]
    public static partial void ElectedByAll(
        this ILogger log, PartitionId partition, Term term, LogIndex index, Offset offset);

    [LoggerMessage(3140, LogLevel.Warning,
        "{Partition}: the log ends at entry {Index}, offset {Offset}, and may have lost acknowledged entries after it. "
        + "The replica abstains until it has caught up. If the partition has no leader, start all of its replicas")]
    public static partial void UncertainTail(this ILogger log, PartitionId partition, LogIndex index, Offset offset);

    [LoggerMessage(3141, LogLevel.Warning,
        "{Partition}: elected in term {Term} after comparing the logs of all voters; the log continues at offset "
        + "{Offset}. No acknowledged record is lost unless every replica that stored it was corrupt")]
    public static partial void ElectedWithUncertainTails(
        this ILogger log, PartitionId partition, Term term, Offset offset);

    [LoggerMessage(3118, LogLevel.Error, "{Partition}: the scrubber found corrupt data: {Damage}")]
    public static partial void ScrubMetDamage(this ILogger log, PartitionId partition, LogDamage damage);

    [LoggerMessage(3119, LogLevel.Warning, "{Partition}: scrub failed: {Reason}")]
    public static partial void ScrubFailed(this ILogger log, PartitionId partition, string reason);

    [LoggerMessage(3120, LogLevel.Information,
        "Scrubbed all logs: {Bytes} bytes in {Elapsed}, {Damaged} corruptions found")]
    public static partial void Scrubbed(this ILogger log, long bytes, TimeSpan elapsed, int damaged);

    [LoggerMessage(3121, LogLevel.Warning,
        "Scrubbing took {Elapsed}, longer than log.scrub.interval.ms ({Interval}). Raise log.scrub.bytes.per.second")]
    public static partial void ScrubIsSlow(this ILogger log, TimeSpan elapsed, TimeSpan interval);

    [LoggerMessage(3130, LogLevel.Error,
        "{Partition}: the checkpoint for the entries before {First} is missing or corrupt. This replica cannot lead "
        + "until it has fetched the state from another. If no copy exists, run `broker topic accept-state-loss`")]
    public static partial void StateLost(this ILogger log, PartitionId partition, LogIndex first);

    [LoggerMessage(3185, LogLevel.Information, "{Partition}: fetched the state at entry {Index} from broker {Peer}")]
    public static partial void StateFetched(this ILogger log, PartitionId partition, BrokerId peer, LogIndex index);

    [LoggerMessage(3186, LogLevel.Warning, "{Partition}: rebuilt the coordinator's state from the compacted log")]
    public static partial void StateRebuilt(this ILogger log, PartitionId partition);

    [LoggerMessage(3131, LogLevel.Error,
        "{Partition}: leading without the state before entry {First}, as an operator accepted. It keeps its log, "
        + "but retries of older batches may create duplicates, and queues need `broker queue reset`")]
    public static partial void GoesOnWithoutState(this ILogger log, PartitionId partition, LogIndex first);

    [LoggerMessage(3126, LogLevel.Warning, "{Partition}: failed to read a segment for a new replica: {Reason}")]
    public static partial void PieceNotRead(this ILogger log, PartitionId partition, string reason);

    [LoggerMessage(3127, LogLevel.Information,
        "{Partition}: compacted up to entry {Index} from {Read} to {Written} bytes in {Elapsed}")]
    public static partial void Compacted(
        this ILogger log, PartitionId partition, LogIndex index, long read, long written, TimeSpan elapsed);

    [LoggerMessage(3160, LogLevel.Information,
        "This broker stalled for {StallMs} ms; election timeouts are extended by {BackoffMs} ms. If this repeats, "
        + "check the host's CPU and memory")]
    public static partial void Stalled(this ILogger log, long stallMs, long backoffMs);

    [LoggerMessage(3128, LogLevel.Warning, "{Partition}: compaction failed and will be retried: {Reason}")]
    public static partial void CompactionFailed(this ILogger log, PartitionId partition, string reason);

    [LoggerMessage(3129, LogLevel.Error,
        "{Partition}: compaction is blocked and the log keeps growing: a batch after entry {Index} has too many "
        + "keys. Raise log.cleaner.dedupe.buffer.size")]
    public static partial void CompactionIsStuck(this ILogger log, PartitionId partition, LogIndex index);

    [LoggerMessage(3195, LogLevel.Warning, "{Partition}: another error occurred while stopping the failed replica")]
    public static partial void CleanupFailed(this ILogger log, PartitionId partition, Exception failure);

    [LoggerMessage(3196, LogLevel.Warning, "{Partition}: closed the connection from broker {Broker}, which sent an "
        + "invalid message. If the partition stays under-replicated, restart that broker and check its hardware")]
    public static partial void InvalidMessage(
        this ILogger log, PartitionId partition, BrokerId broker, Exception failure);
}
