using System.Buffers;
using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// Interprets a group's entries. The group's owner calls its members one at a time, and they must not block.
/// <see cref="Restore"/> and the replay run on a disk loop instead, before the replica joins its group.
/// </summary>
internal interface IReplicaStateMachine
{
    /// <summary>Called at most once, before the replay, with the output of <see cref="WriteCheckpoint"/>.</summary>
    void Restore(ReadOnlySpan<byte> checkpoint);

    /// <summary>
    /// An entry was appended to the local log: proposed, received or replayed (<paramref name="recovering"/>). It may
    /// be uncommitted. The entry's buffer is valid only during the call.
    /// </summary>
    void Appended(in LogEntry entry, bool recovering);

    /// <summary>
    /// The entries from the index on, all uncommitted, were removed. The next record gets the given offset.
    /// </summary>
    void Truncated(LogIndex from, Offset nextOffset);

    /// <summary>All entries up to the index are committed. Consumers may read below the high watermark.</summary>
    void Committed(LogIndex commit, Offset highWatermark);

    /// <summary>The role, term, leader, ISR or another part of the status changed.</summary>
    void StatusChanged(ReplicaStatus status);

    /// <summary>This leader has committed an entry of its term, so it may serve reads (thesis 6.4).</summary>
    void LeaderReady(Term term);

    /// <summary>Returns the entries to append just before a requested leadership transfer, which may fail.</summary>
    IEnumerable<Proposal> PrepareTransfer() => [];

    /// <summary>A committed log-start entry was applied. Records below the offset may be deleted at any time.</summary>
    void LogStartMoved(Offset logStart);

    /// <summary>Writes the state as of the last <see cref="Committed"/> (nothing that is not committed).</summary>
    void WriteCheckpoint(IBufferWriter<byte> into);
}
