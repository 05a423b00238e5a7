using Broker.Model;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Recovery;
using Broker.Storage;

namespace Broker.Tiering.TopicRestores;

/// <summary>Appends a restored batch, unless the term has changed or the log does not end at its offset.</summary>
internal sealed class RefillProposal : Proposal
{
    private readonly TaskCompletionSource<string?> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SharedBuffer _frame;
    private readonly RecordBatchHeader _header;
    private readonly Offset _offset;
    private readonly Term _term;

    // The batch loses its producer, whose sequence numbers in the new topic start over.
    public RefillProposal(ReadOnlySpan<byte> batch, Offset offset, Term term)
    {
        (_frame, _offset, _term) = (OfflineAppends.Frame(batch), offset, term);
        Span<byte> copy = _frame.Span.Slice(EntryFrame.HeaderSize, batch.Length);
        RecordBatchStamp.RemoveProducer(copy);
        _header = RecordBatchHeader.Read(copy);
    }

    /// <summary>Null once it is committed, and otherwise why it may not be.</summary>
    public Task<string?> Result => _result.Task;

    public Offset NextOffset => _offset + _header.LastOffsetDelta + 1;

    public override int RequiredReplicas => 1;

    public override int Bytes => EntryFrame.HeaderSize + (int)_header.SizeInBytes;

    protected internal override ProposalStep Prepare(in AppendPoint point)
    {
        if (point.Term == _term && point.NextOffset == _offset)
            return ProposalStep.Append(ProduceProposal.Seal(_frame, 0, (int)_header.SizeInBytes, _header, point));

        End("the log has changed");
        return ProposalStep.Done;
    }

    protected internal override void Completed(LogIndex index) => End(null);

    protected internal override void Failed(ProposalFailure failure) => End($"{failure}");

    private void End(string? error)
    {
        _frame.Release();
        _result.SetResult(error);
    }
}
