using Broker.Model;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Partitions.Producers;
using Broker.Storage;

namespace Broker.Server.Partitions.Transactions;

/// <summary>
/// The proposal of a transaction marker. Whether it is stale or fenced is checked at append time. A repeated marker
/// ends nothing, and is appended again only if the first one had no transaction number.
/// </summary>
internal sealed class MarkerProposal : Proposal
{
    private readonly Partition _partition;
    private readonly TransactionEnd _end;
    private readonly SharedBuffer _buffer;
    private readonly RecordBatchHeader _header;
    private readonly int _length;
    private readonly TaskCompletionSource<EndOutcome> _answer =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="now">Unix milliseconds.</param>
    public MarkerProposal(Partition partition, in TransactionEnd end, long now)
    {
        (_partition, _end) = (partition, end);
        var marker = new TransactionMarker(end.IsCommit, end.CoordinatorEpoch);
        byte[] batch = (marker with { Number = end.IsNumbered ? end.Number : null })
            .ToBatch(end.Producer, end.Epoch, now);
        _length = batch.Length;
        _header = RecordBatchHeader.Read(batch);
        _buffer = SharedBuffer.Rent(EntryFrame.HeaderSize + batch.Length);
        batch.CopyTo(_buffer.Span[EntryFrame.HeaderSize..]);
    }

    /// <summary>A quorum suffices: ending a transaction must not need more replicas than deciding it did.</summary>
    public override int RequiredReplicas => 1;

    public override bool IsProgress => true;

    public override int Bytes => EntryFrame.HeaderSize + _length;

    public Task<EndOutcome> Begin(IPartitionReplica replica)
    {
        if (!replica.TryPropose(this))
            Answer(EndOutcome.Unknown);
        return _answer.Task;
    }

    protected internal override ProposalStep Prepare(in AppendPoint point)
    {
        if (point.Term != _end.Term)
            return Refuse(EndOutcome.NotLeader);
        if (_end.Number <= _partition.Producers.EndedNumberOf(_end.Producer))
            return Repeat(point);
        if (_partition.Gate.IsPassed(_end.Producer, _end.Number, point.Term))
            return Refuse(EndOutcome.Ended);
        if (_partition.Producers.CheckEnd(_end.Producer, _end.Epoch, _end.CoordinatorEpoch) != SequenceVerdict.Accept)
            return Refuse(EndOutcome.Fenced);
        if (!_end.IsResolved && _partition.Retired.DelaysMarker(_end.Producer, point.Term))
            return Refuse(EndOutcome.Unknown);

        _partition.Gate.End(_end.Producer, _end.Number, point.Term);

        // In a running copy, the marker would take the offset of a copied record.
        return _partition.RunningCopy is not null && !_partition.Producers.IsInTransaction(_end.Producer)
            ? Refuse(EndOutcome.Ended)
            : ProposalStep.Append(ProduceProposal.Seal(_buffer, 0, _length, _header, point));
    }

    protected internal override void Completed(LogIndex index) => Answer(EndOutcome.Ended);

    protected internal override void Failed(ProposalFailure failure) => Answer(failure switch
    {
        ProposalFailure.NotLeader or ProposalFailure.Truncated or ProposalFailure.Stopping => EndOutcome.NotLeader,
        _ => EndOutcome.Unknown,
    });

    // The next transaction's records may follow the first marker already, and that marker may not be committed yet.
    private ProposalStep Repeat(in AppendPoint point)
    {
        _partition.Gate.End(_end.Producer, _partition.Producers.EndedNumberOf(_end.Producer), point.Term);
        return _partition.HighWatermark >= point.NextOffset
            ? Refuse(EndOutcome.Ended)
            : ProposalStep.WaitFor(point.Index - 1);
    }

    private ProposalStep Refuse(EndOutcome outcome)
    {
        Answer(outcome);
        return ProposalStep.Done;
    }

    private void Answer(EndOutcome outcome)
    {
        _buffer.Release();
        _answer.SetResult(outcome);
    }
}
