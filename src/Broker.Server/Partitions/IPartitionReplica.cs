using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Storage;

namespace Broker.Server.Partitions;

/// <summary>A partition's access to its Raft group, and to the read side of its log. Any thread.</summary>
internal interface IPartitionReplica
{
    ReplicaStatus Status { get; }

    /// <summary>The first offset that clients can read, from remote storage or locally.</summary>
    Offset LogStart { get; }

    /// <summary>The first offset that this replica's disk serves. Never below <see cref="LogStart"/>.</summary>
    Offset LocalStart => LogStart;

    /// <summary>Compaction has removed the records of aborted transactions below this offset.</summary>
    Offset CompactedBelow => Offset.Zero;

    /// <summary>The log end offset, including uncommitted records.</summary>
    Offset NextOffset { get; }

    /// <summary>The size of the log's files.</summary>
    long SizeInBytes { get; }

    /// <summary>An estimate of the bytes from an offset on, in files and in remote storage.</summary>
    long BytesFrom(Offset offset) => SizeInBytes;

    /// <summary>Likewise, but it leaves out a segment that it would have to count as a whole.</summary>
    long KnownBytesFrom(Offset offset) => BytesFrom(offset);

    /// <summary>Makes the group's leader epoch at least this high, by an election if necessary.</summary>
    void RequireEpoch(Term epoch);

    /// <summary>
    /// Never blocks. Returns false, with no callback, if the group has too many proposals in flight. Otherwise the
    /// owner calls the proposal back.
    /// </summary>
    bool TryPropose(Proposal proposal);

    /// <summary>
    /// Deletes the records below an offset, or all committed ones if null. See
    /// <see cref="Replica.DeleteRecordsAsync"/>.
    /// </summary>
    Task<DeletionAnswer> DeleteRecordsAsync(Offset? before);

    /// <summary>Applies the topic's segment and flush settings to the log.</summary>
    void Configure(TopicSettings settings);

    /// <summary>
    /// Completes when all entries committed before the call are applied locally; false if this replica does not lead.
    /// </summary>
    Task<bool> ReadBarrierAsync(CancellationToken cancellation);

    /// <summary>Returns null once the replica has stopped.</summary>
    Task<GroupView?> ViewAsync(CancellationToken cancellation);

    /// <summary>The offset of an entry; null if it is gone. May block.</summary>
    Offset? OffsetOf(LogIndex index);

    /// <summary>May read files, and so block, unless <paramref name="memoryOnly"/>.</summary>
    ReadOutcome ReadBatches(
        Offset from, Offset limit, int maxBytes, bool atLeastOne, bool memoryOnly, LogSlices into);

    /// <summary>
    /// The first batch that ends after <paramref name="from"/>, is below the limit, and has a record at or after the
    /// timestamp. May block.
    /// </summary>
    BatchTime? FindByTimestamp(long timestamp, Offset from, Offset limit);

    /// <summary>The batch below the limit with the largest timestamp. May block.</summary>
    BatchTime? FindMaxTimestamp(Offset limit);

    EpochEnd? EndOfEpoch(Term epoch);

    Term EpochOf(Offset offset);

    /// <summary>Writes a checkpoint soon.</summary>
    void RequestCheckpoint();

    /// <summary>Quarantines the replica after an unexpected exception. False if the broker must end instead.</summary>
    bool TryQuarantine(Exception failure) => false;

    /// <summary>Quarantines the replica, or else ends the broker. For an exception that no caller would see.</summary>
    void Fail(Exception failure) => TryQuarantine(failure);
}
