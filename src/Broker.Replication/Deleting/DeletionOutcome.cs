namespace Broker.Replication;

internal enum DeletionOutcome : byte
{
    /// <summary>The log start is committed and applied locally, or was already at or after the offset.</summary>
    Done,

    /// <summary>The offset is negative or above the high watermark: nothing was deleted.</summary>
    OutOfRange,

    /// <summary>
    /// This replica is not the leader, or has not committed an entry of its term: nothing was deleted.
    /// </summary>
    NotLeader,

    /// <summary>The group has too many proposals in flight, or its disk is full: nothing was deleted.</summary>
    Busy,

    /// <summary>The entry was appended, but it is unknown whether it commits.</summary>
    Unknown,
}
