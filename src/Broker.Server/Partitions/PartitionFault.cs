namespace Broker.Server.Partitions;

/// <summary>Why a partition operation failed. Only handlers turn a fault into an error code.</summary>
internal enum PartitionFault : byte
{
    None,

    /// <summary>This replica is not the leader. Nothing was written, or the entry is certain to be truncated.</summary>
    NotLeader,

    /// <summary>No entry of the leader's own term is committed yet.</summary>
    LeaderNotReady,

    /// <summary>The client knows an older leader epoch than this replica.</summary>
    FencedEpoch,

    /// <summary>The client knows a newer leader epoch than this replica.</summary>
    UnknownEpoch,

    OffsetOutOfRange,

    /// <summary>The offset is above the high watermark that this follower knows so far.</summary>
    OffsetNotAvailable,

    /// <summary>The outcome is not known: it may still be committed.</summary>
    TimedOut,

    /// <summary>Too few replicas in sync; nothing was written.</summary>
    NotEnoughReplicas,

    /// <summary>The batch was written, but too few replicas are in sync to acknowledge it.</summary>
    NotEnoughReplicasAfterAppend,

    /// <summary>The disk is full or failed; nothing was written.</summary>
    Storage,

    /// <summary>Too many requests are in flight; nothing was written, and the client should retry.</summary>
    Busy,

    CorruptBatch,

    InvalidRecord,

    BatchTooLarge,

    InvalidTimestamp,

    OutOfOrderSequence,

    InvalidProducerEpoch,

    UnknownProducer,

    /// <summary>The batch does not belong to the producer's open transaction; nothing was written.</summary>
    NotOfTransaction,

    /// <summary>The transactional id is missing, or belongs to another producer id.</summary>
    UnknownTransaction,

    /// <summary>The format, codec or feature is not supported.</summary>
    Unsupported,

    /// <summary>The replica is corrupt, and waits to be re-replicated from a leader.</summary>
    Quarantined,

    /// <summary>The broker or the replica is stopping; nothing was written.</summary>
    Stopping,

    /// <summary>The topic's cleanup.policy does not allow deleting records, or it is a running copy.</summary>
    Policy,

    /// <summary>The partition has reached broker.backlog.max.bytes; nothing was written.</summary>
    BacklogFull,

    /// <summary>A budget or the team's limit is reached, or a copy owns the topic; nothing was written.</summary>
    OverBudget,

    /// <summary>The records are in remote storage, which cannot be read now.</summary>
    RemoteUnavailable,

    /// <summary>The object that holds the records is corrupt or missing.</summary>
    RemoteCorrupt,
}
