using System.Buffers;
using Broker.Model;

namespace Broker.Server.Coordination;

/// <summary>
/// The state that one partition of a coordinator topic stores. Every replica keeps its own up to date, and the leader's
/// serves requests. Called by the Raft group's owner, under the rules of
/// <see cref="Replication.IReplicaStateMachine"/>.
/// </summary>
/// <typeparam name="TRecord">A decoded record.</typeparam>
internal interface ICoordinator<TRecord>
{
    PartitionId Id { get; }

    /// <summary>The term in which this replica is the active coordinator, or -1.</summary>
    Term Term { get; }

    /// <summary>The estimated memory of the committed state.</summary>
    long Bytes { get; }

    /// <summary>Loads a checkpoint, before any other call. Returns the partition's own state.</summary>
    ReadOnlySpan<byte> Restore(ReadOnlySpan<byte> checkpoint);

    void WriteCheckpoint(IBufferWriter<byte> into, ReadOnlySpan<byte> partition);

    /// <summary>Decodes a committed batch. The bytes are valid only during the call.</summary>
    IReadOnlyList<TRecord> Read(ReadOnlyMemory<byte> batch);

    /// <summary>Reports the offset range of the batch that is applied next.</summary>
    void Advance(Offset first, Offset next)
    {
    }

    /// <summary>Applies the records of a committed batch.</summary>
    void Apply(IReadOnlyList<TRecord> records);

    /// <summary>
    /// Activates the coordinator: an entry of this leader's term is committed, and all earlier ones are applied.
    /// </summary>
    void Lead(Term term);

    void Depose();
}
