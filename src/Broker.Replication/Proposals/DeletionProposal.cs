using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>
/// A proposal to advance the log start. <see cref="LogStarts"/> validates it and computes the entry at append time.
/// </summary>
/// <param name="before">The first offset to keep; null for the high watermark at append time.</param>
internal sealed class DeletionProposal(LogStarts starts, Offset? before) : Proposal
{
    private readonly TaskCompletionSource<DeletionAnswer> _answer =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private SharedBuffer? _held;
    private long _deleted;

    public Task<DeletionAnswer> Answer => _answer.Task;

    public override int RequiredReplicas => 1;

    public override int Bytes => EntryFrame.HeaderSize + LogStartPayload.Size;

    /// <summary>A deletion frees disk space, so it may use the reserve.</summary>
    public override bool TakesRoomOfRecords => false;

    protected internal override ProposalStep Prepare(in AppendPoint point)
    {
        if (starts.Judge(before, out LogIndex index, out Offset offset) is { } answer)
        {
            _answer.SetResult(answer);
            return ProposalStep.Done;
        }

        starts.Report(point.Index, (first, end) => _deleted = end.Value - first.Value);
        Span<byte> payload = stackalloc byte[LogStartPayload.Size];
        LogStartPayload.Write(payload, index, offset);
        LogEntry entry = point.Seal(EntryKind.LogStart, payload);
        _held = entry.Buffer;
        return ProposalStep.Append(entry);
    }

    protected internal override void Completed(LogIndex index) =>
        End(new DeletionAnswer(DeletionOutcome.Done, starts.Now) { Deleted = _deleted });

    protected internal override void Failed(ProposalFailure failure) => End(DeletionAnswer.Failed(failure switch
    {
        ProposalFailure.NotLeader or ProposalFailure.Stopping or ProposalFailure.Truncated => DeletionOutcome.NotLeader,
        ProposalFailure.StorageFull => DeletionOutcome.Busy,
        _ => DeletionOutcome.Unknown,
    }));

    private void End(DeletionAnswer answer)
    {
        _held?.Release();
        _held = null;
        _answer.SetResult(answer);
    }
}
