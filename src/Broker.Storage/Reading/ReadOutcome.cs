namespace Broker.Storage;

/// <summary>The status of a read from a log.</summary>
internal enum ReadOutcome
{
    /// <summary>The available entries that fit were returned; there may be none.</summary>
    Ok,

    /// <summary>The read starts below the log start.</summary>
    BelowStart,

    /// <summary>The read starts beyond the log end.</summary>
    AboveEnd,

    /// <summary>The read was restricted to memory, and needs the files.</summary>
    NotInMemory,

    /// <summary>The log was truncated since the caller decided what to read.</summary>
    Truncated,

    /// <summary>
    /// The data on disk is corrupt, and the log is quarantined. See <see cref="PartitionLog.Damage"/>.
    /// </summary>
    Damaged,

    /// <summary>The replica has stopped, because it was deleted, moved or reopened.</summary>
    Closed,
}
