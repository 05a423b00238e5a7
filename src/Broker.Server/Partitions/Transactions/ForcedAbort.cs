using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Storage;

namespace Broker.Server.Partitions.Transactions;

/// <summary>
/// An abort marker requested by an operator instead of the coordinator. The marker repeats the epochs that the log
/// already has, so a mistyped epoch cannot fence the producer or its coordinator.
/// </summary>
internal sealed class ForcedAbort(Partition partition, ProducerId producer, short epoch, int coordinatorEpoch)
    : Proposal
{
    private readonly TaskCompletionSource<ErrorCode> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private SharedBuffer? _buffer;
    private long _timestamp;
    private int _length;

    public override int RequiredReplicas => 1;

    public override bool IsProgress => true;

    public override int Bytes => EntryFrame.HeaderSize + _length;

    /// <summary>Completes when the marker is committed or rejected.</summary>
    public Task<ErrorCode> ProposeAsync(DateTimeOffset now)
    {
        _timestamp = now.ToUnixTimeMilliseconds();
        _length = Marker(coordinatorEpoch).Length;
        if (!partition.Replica.TryPropose(this))
            Finish(ErrorCode.RequestTimedOut);
        return _result.Task;
    }

    protected internal override ProposalStep Prepare(in AppendPoint point)
    {
        if (partition.Producers.EpochOf(producer) is not { } current)
            return Finish(ErrorCode.None);
        if (current != epoch)
            return Finish(ErrorCode.InvalidProducerEpoch);

        int lastCoordinator = partition.Producers.CoordinatorEpochOf(producer);
        if (coordinatorEpoch < lastCoordinator)
            return Finish(ErrorCode.TransactionCoordinatorFenced);

        // A producer that is still running must not add records to the aborted transaction.
        if (partition.Gate.TryEnter(producer, epoch, point.Term, out TransactionToken token))
            partition.Gate.End(producer, token.Number, point.Term);

        byte[] batch = Marker(lastCoordinator);
        _buffer = SharedBuffer.Rent(Bytes);
        batch.CopyTo(_buffer.Span[EntryFrame.HeaderSize..]);
        return ProposalStep.Append(ProduceProposal.Seal(_buffer, 0, _length, RecordBatchHeader.Read(batch), point));
    }

    protected internal override void Completed(LogIndex index) => Finish(ErrorCode.None);

    protected internal override void Failed(ProposalFailure failure) => Finish(failure switch
    {
        ProposalFailure.NotLeader or ProposalFailure.Truncated or ProposalFailure.Stopping =>
            ErrorCode.NotLeaderOrFollower,
        ProposalFailure.StorageFull => ErrorCode.KafkaStorageError,
        _ => ErrorCode.RequestTimedOut,
    });

    private byte[] Marker(int coordinator) =>
        new TransactionMarker(IsCommit: false, coordinator).ToBatch(producer, epoch, _timestamp);

    private ProposalStep Finish(ErrorCode error)
    {
        _buffer?.Release();
        _result.SetResult(error);
        return ProposalStep.Done;
    }
}
