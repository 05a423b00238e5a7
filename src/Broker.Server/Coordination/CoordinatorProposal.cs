using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Partitions;
using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Coordination;

/// <summary>
/// Proposes one batch of a coordinator's records atomically. The batch is appended in the term in which the coordinator
/// produced it, or not at all.
/// </summary>
internal sealed class CoordinatorProposal : Proposal
{
    private readonly Term _term;
    private readonly int _requiredReplicas;
    private readonly Deadlines _deadlines;
    private readonly Action<ErrorCode> _done;
    private readonly Expiry _expiry;
    private readonly int _length;
    private readonly RecordBatchHeader _header;
    private readonly SharedBuffer _buffer;
    private IPartitionReplica? _replica;
    private int _answered;

    // Reporting the outcome, and the end of the proposal in the Raft group.
    private int _stepsLeft = 2;

    /// <param name="done">
    /// Called once, by the Raft group's owner or by a timer. None: the records are committed and applied.
    /// NOT_COORDINATOR: they will never commit. COORDINATOR_NOT_AVAILABLE: the outcome is unknown, or there are too few
    /// in-sync replicas.
    /// </param>
    public CoordinatorProposal(
        ReadOnlySpan<byte> batch, Term term, int requiredReplicas, Deadlines deadlines, Action<ErrorCode> done)
    {
        (_term, _requiredReplicas, _deadlines, _done) = (term, requiredReplicas, deadlines, done);
        _expiry = new Expiry(this);
        _length = batch.Length;
        _header = RecordBatchHeader.Read(batch);
        _buffer = SharedBuffer.Rent(EntryFrame.HeaderSize + batch.Length);
        batch.CopyTo(_buffer.Span[EntryFrame.HeaderSize..]);
    }

    /// <summary>
    /// Called when the Raft group has finished with the proposal, which after a timeout is later than the reported
    /// outcome. Always called after that report has returned, so possibly by the timer.
    /// </summary>
    public Action? Settled { get; init; }

    /// <summary>Checked in the same step as the append. Any error but None rejects the proposal.</summary>
    public Func<Term, ErrorCode>? Condition { get; init; }

    public override int RequiredReplicas => _requiredReplicas;

    public override bool IsProgress => true;

    public override int Bytes => EntryFrame.HeaderSize + _length;

    /// <param name="deadline">When the proposal times out, and its outcome is reported as unknown.</param>
    public void Begin(IPartitionReplica replica, long deadline)
    {
        _replica = replica;
        _deadlines.Add(_expiry, deadline);
        if (!replica.TryPropose(this))
            End(ErrorCode.CoordinatorNotAvailable);
    }

    protected internal override ProposalStep Prepare(in AppendPoint point)
    {
        if (point.Term != _term)
            return Refuse(ErrorCode.NotCoordinator);
        if (Condition?.Invoke(point.Term) is { } error and not ErrorCode.None)
            return Refuse(error);
        return point.InSyncReplicas < _requiredReplicas
            ? Refuse(ErrorCode.CoordinatorNotAvailable)
            : ProposalStep.Append(ProduceProposal.Seal(_buffer, 0, _length, _header, point));
    }

    protected internal override void Completed(LogIndex index) => End(ErrorCode.None);

    protected internal override void Failed(ProposalFailure failure) => End(failure switch
    {
        ProposalFailure.NotLeader or ProposalFailure.Truncated or ProposalFailure.Stopping
            or ProposalFailure.StorageFull => ErrorCode.NotCoordinator,
        _ => ErrorCode.CoordinatorNotAvailable,
    });

    private ProposalStep Refuse(ErrorCode error)
    {
        End(error);
        return ProposalStep.Done;
    }

    // The Raft group has finished with the proposal.
    private void End(ErrorCode error)
    {
        _deadlines.Remove(_expiry);
        _buffer.Release();
        Answer(error);
        FinishStep();
    }

    private void Answer(ErrorCode error)
    {
        if (Interlocked.Exchange(ref _answered, 1) != 0)
            return;

        _done(error);
        FinishStep();
    }

    private void TimeOut()
    {
        try
        {
            Answer(ErrorCode.CoordinatorNotAvailable);
        }
        catch (Exception failure)
        {
            if (!_replica!.TryQuarantine(failure))
                throw;
        }
    }

    private void FinishStep()
    {
        if (Interlocked.Decrement(ref _stepsLeft) == 0)
            Settled?.Invoke();
    }

    private sealed class Expiry(CoordinatorProposal proposal) : Deadline
    {
        protected internal override void Expired() => proposal.TimeOut();
    }
}
