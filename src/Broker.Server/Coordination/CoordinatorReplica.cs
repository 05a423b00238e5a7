using System.Buffers;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Storage;

namespace Broker.Server.Coordination;

/// <summary>
/// The state machine of a replica of a coordinator topic. Clients can read it like any other partition. In addition,
/// every replica applies the committed entries to its coordinator, so that a new leader needs no replay.
/// </summary>
internal sealed class CoordinatorReplica<TRecord>(Partition partition, ICoordinator<TRecord> coordinator)
    : IReplicaStateMachine
{
    private const int MinCheckpointIntervalBytes = 512 << 10;

    // Encoded, because decoded records take several times as much memory.
    private readonly UncommittedRecords<byte[]> _uncommitted = new();
    private readonly IReplicaStateMachine _partition = partition;
    private long _sinceCheckpoint;

    void IReplicaStateMachine.Restore(ReadOnlySpan<byte> checkpoint) =>
        _partition.Restore(coordinator.Restore(checkpoint));

    void IReplicaStateMachine.Appended(in LogEntry entry, bool recovering)
    {
        _partition.Appended(entry, recovering);
        if (entry.Kind == EntryKind.Data)
            _uncommitted.Appended(entry.Index, [entry.Payload.ToArray()]);
    }

    void IReplicaStateMachine.Truncated(LogIndex from, Offset nextOffset)
    {
        _partition.Truncated(from, nextOffset);
        _uncommitted.Truncated(from);
    }

    void IReplicaStateMachine.Committed(LogIndex commit, Offset highWatermark)
    {
        while (_uncommitted.TryTake(commit, out IReadOnlyList<byte[]> batch))
        {
            RecordBatchHeader header = RecordBatchHeader.Read(batch[0]);
            coordinator.Advance(header.BaseOffset, header.NextOffset);
            coordinator.Apply(coordinator.Read(batch[0]));
            _sinceCheckpoint += batch[0].Length;
        }

        // After a crash, entries after the checkpoint may stay in memory until a leader commits them again.
        if (_sinceCheckpoint > Math.Max(MinCheckpointIntervalBytes, coordinator.Bytes / 2) && partition.IsAttached)
        {
            _sinceCheckpoint = 0;
            partition.Replica.RequestCheckpoint();
        }

        _partition.Committed(commit, highWatermark);
    }

    void IReplicaStateMachine.StatusChanged(ReplicaStatus status)
    {
        if (!status.IsLeader || status.Term != coordinator.Term)
            coordinator.Depose();
        _partition.StatusChanged(status);
    }

    void IReplicaStateMachine.LeaderReady(Term term)
    {
        coordinator.Lead(term);
        _partition.LeaderReady(term);
    }

    void IReplicaStateMachine.LogStartMoved(Offset logStart) => _partition.LogStartMoved(logStart);

    void IReplicaStateMachine.WriteCheckpoint(IBufferWriter<byte> into)
    {
        _sinceCheckpoint = 0;
        var inner = new ArrayBufferWriter<byte>(256);
        _partition.WriteCheckpoint(inner);
        coordinator.WriteCheckpoint(into, inner.WrittenSpan);
    }
}
