namespace Broker.Storage;

/// <summary>The type of a log entry. The values are stored and sent to peers, and must never change.</summary>
internal enum EntryKind : byte
{
    /// <summary>Exactly one Kafka record batch (v2). The only kind that takes offsets.</summary>
    Data = 1,

    /// <summary>The first entry of a leader's term.</summary>
    NoOp = 2,

    /// <summary>The group's voters.</summary>
    Configuration = 3,

    /// <summary>A new log start. Once it is committed, earlier entries may be deleted.</summary>
    LogStart = 4,

    /// <summary>Reserved for checkpoints that travel in the log.</summary>
    Checkpoint = 5,

    /// <summary>
    /// A placeholder for entries that compaction removed, with their number of indexes and offsets. It occurs only in
    /// compacted segments, and is never appended, replicated as an entry or returned to a client.
    /// </summary>
    Hole = 6,

    /// <summary>A change to a share group's delivery state. Written from feature level 8.</summary>
    ShareState = 7,

    /// <summary>The list of the partition's objects in remote storage. Written from feature level 9.</summary>
    RemoteManifest = 8,

    /// <summary>Stops writes while a queue is being deleted. Written from feature level 10.</summary>
    WriteFence = 9,
}
