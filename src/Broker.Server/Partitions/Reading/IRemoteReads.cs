using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Server.Partitions.Transactions;
using Broker.Storage;

namespace Broker.Server.Partitions.Reading;

/// <summary>
/// Reads the part of a log that is only in remote storage. No call waits: one that lacks data starts its download and
/// returns <see cref="RemoteOutcome.Download"/>, and the caller repeats it later. Thread-safe.
/// </summary>
internal interface IRemoteReads
{
    /// <summary>Reads whole batches, as a local read does. Sets <see cref="RemoteOutcome.Next"/>.</summary>
    RemoteOutcome Read(IRemoteLog log, in ReadRange range, LogSlices into);

    /// <summary>
    /// Finds the first block from an offset on with a record at or after the timestamp. It spans
    /// <see cref="RemoteOutcome.Next"/> to <see cref="RemoteOutcome.BlockEnd"/>. Without one, the search may continue
    /// at Next.
    /// </summary>
    RemoteOutcome FindBlock(IRemoteLog log, long timestamp, Offset from);

    /// <summary>
    /// Finds the largest timestamp in the blocks that begin at or after an offset. If the block that straddles the
    /// offset may have a larger one, it sets <see cref="RemoteOutcome.BlockEnd"/>.
    /// </summary>
    RemoteOutcome FindMaxTimestamp(IRemoteLog log, Offset from);
}

/// <summary>A partition as remote reads see it. Thread-safe.</summary>
internal interface IRemoteLog
{
    PartitionId Id { get; }

    RemoteManifest? Manifest { get; }

    Offset LogStart { get; }

    Offset LocalStart { get; }

    void WakeReaders();

    /// <summary>True if this replica leads, and so has the current manifest.</summary>
    Task<bool> ConfirmManifestAsync(CancellationToken cancellation);
}

/// <param name="Limit">No batch ends after it.</param>
internal readonly record struct ReadRange(Offset From, Offset Limit, int MaxBytes)
{
    public bool AtLeastOne { get; init; } = true;

    public bool ReadCommitted { get; init; }

    /// <summary>Whether the reader is likely to continue, which is worth a read-ahead.</summary>
    public bool IsSequential { get; init; }

    /// <summary>Compaction removed the aborted records below this offset before the read began.</summary>
    public Offset CompactedBelow { get; init; }
}

/// <summary>The result of a remote call: a fault, a download to wait for, or neither.</summary>
/// <param name="Message">Set with a fault. Names the object, if there is one.</param>
internal readonly record struct RemoteOutcome(PartitionFault Fault, string? Message)
{
    /// <summary>Never fails. The log's readers are woken when it completes.</summary>
    public Task? Download { get; init; }

    /// <summary>
    /// The offset that the call reached, after any gap that compaction left. If an object is corrupt or missing, the
    /// end of the records that cannot be read.
    /// </summary>
    public Offset Next { get; init; }

    public Offset? BlockEnd { get; init; }

    public long MaxTimestamp { get; init; }

    public IReadOnlyList<AbortedTransaction>? Aborted { get; init; }

    public bool IsDone => Fault == PartitionFault.None && Download is null;

    public static RemoteOutcome NotConfigured =>
        Unavailable("The records are in remote storage, but this broker has no remote.storage.url.");

    public static RemoteOutcome Unavailable(string message) => new(PartitionFault.RemoteUnavailable, message);
}
