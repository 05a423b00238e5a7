using System.Threading.Tasks.Sources;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Replication;
using Broker.Server.Budgets;
using Broker.Server.Partitions.Fencing;
using Broker.Server.Partitions.Producers;
using Broker.Server.Partitions.Teams;
using Broker.Server.Partitions.Transactions;
using Broker.Server.Timing;
using Broker.Storage;

namespace Broker.Server.Partitions;

// A proposal has three holders: the caller until it has read the result, the group until it has called back, and the
// deadline until it is removed or expires. The last one returns it to the pool, so none can see it after its reuse.

/// <summary>
/// The proposal of one produced batch. The batch is validated and framed outside the owner. At append time,
/// <see cref="Prepare"/> checks and stamps everything that depends on the log end.
/// </summary>
internal sealed class ProduceProposal : Proposal, IValueTaskSource<ProduceOutcome>
{
    private readonly ProduceProposalPool _pool;
    private readonly Expiry _expiry;
    private readonly ValueTaskCompletion<ProduceOutcome> _answer = new();
    private Partition? _partition;
    private SharedBuffer? _buffer;
    private int _frameStart;
    private int _length;
    private RecordBatchHeader _header;
    private int _requiredReplicas;
    private bool _leaderOnly;
    private bool _mayStartSequence;
    private bool _isOwnRedrive;
    private bool _isRepeat;
    private WriteKind _kind;
    private BudgetClient _client;
    private TransactionToken _token;
    private Offset? _expectedOffset;
    private long _copyOwner;
    private ProduceOutcome _success;
    private int _answered;
    private int _holders;

    public ProduceProposal(ProduceProposalPool pool)
    {
        _pool = pool;
        _expiry = new Expiry(this);
    }

    public override int RequiredReplicas => _requiredReplicas;

    public override bool LeaderOnly => _leaderOnly;

    public override int Bytes => EntryFrame.HeaderSize + _length;

    private Partition Target => _partition!;

    /// <summary>
    /// Frames and proposes a validated batch: in place if it is alone in its request, and otherwise in a copy.
    /// </summary>
    public ValueTask<ProduceOutcome> Begin(
        Partition partition, in ProduceBatch batch, in RecordBatchHeader header, in AppendOptions terms)
    {
        if (!_pool.Memory.TryReserve(batch.Length))
        {
            _pool.Return(this);
            return ValueTask.FromResult(new ProduceOutcome(PartitionFault.Busy));
        }

        _partition = partition;
        _header = header;
        _length = batch.Length;
        _leaderOnly = terms.Acks != -1;
        _mayStartSequence = batch.MayStartSequence;
        _isOwnRedrive = batch.IsOwnRedrive;
        _isRepeat = terms.IsRepeat;
        _kind = batch.IsOwnRedrive && partition.Queue.Kind.OwnsTopic ? WriteKind.Redrive : terms.Kind;
        _client = batch.Client;
        _token = terms.Token;
        _expectedOffset = terms.ExpectedOffset;
        _copyOwner = terms.CopyOwner;
        _requiredReplicas = _leaderOnly ? 1 : partition.Settings.MinInSyncReplicas;
        _success = default;
        _answered = 0;
        _holders = 3;
        if (batch.Exclusive)
        {
            _buffer = batch.Buffer;
            _buffer.Retain();
            _frameStart = batch.Start - EntryFrame.HeaderSize;
        }
        else
        {
            _buffer = RentReserved(batch.Length);
            _frameStart = 0;
            batch.Buffer.Span.Slice(batch.Start, batch.Length).CopyTo(_buffer.Span[EntryFrame.HeaderSize..]);
        }

        var answer = new ValueTask<ProduceOutcome>(this, _answer.Version);
        _pool.Deadlines.Add(_expiry, terms.Deadline);
        if (!partition.Replica.TryPropose(this))
            End(new ProduceOutcome(PartitionFault.Busy));
        return answer;
    }

    /// <summary>
    /// Turns a batch into a log entry. The buffer must have space for the frame header before the batch.
    /// </summary>
    internal static LogEntry Seal(
        SharedBuffer buffer, int frameStart, int length, in RecordBatchHeader batch, in AppendPoint point)
    {
        Span<byte> bytes = buffer.Span.Slice(frameStart + EntryFrame.HeaderSize, length);
        RecordBatchStamp.Stamp(bytes, point.NextOffset, point.Term);
        var header = new EntryHeader
        {
            Index = point.Index,
            Term = point.Term,
            Kind = EntryKind.Data,
            Offset = point.NextOffset,
            OffsetSpan = batch.LastOffsetDelta + 1,
            MaxTimestamp = batch.MaxTimestamp,
            Mark = point.Mark,
        };

        // The frame's CRC is derived from the batch's verified one, so the records are not read a second time.
        return EntryFrame.Seal(
            buffer, frameStart, length, header, batch.Crc, length - RecordBatchLayout.Attributes);
    }

    protected internal override ProposalStep Prepare(in AppendPoint point)
    {
        if ((Target.RunningCopy?.Owner ?? 0) != _copyOwner)
        {
            End(_copyOwner == 0 ? BatchCheck.BeingCopied : new(PartitionFault.InvalidProducerEpoch));
            return ProposalStep.Done;
        }

        if (!_leaderOnly && point.InSyncReplicas < _requiredReplicas)
            return Refuse(PartitionFault.NotEnoughReplicas);
        if (_expectedOffset is { } expected && expected != point.NextOffset)
            return Refuse(PartitionFault.OffsetOutOfRange);
        if (Target.Fence.IsUp())
        {
            End(new ProduceOutcome(PartitionFault.Busy) { Message = WriteFence.Message });
            return ProposalStep.Done;
        }

        if (_header.IsIdempotent)
        {
            ProducerBatch batch = ProducerBatch.Of(_header, point.NextOffset);
            SequenceVerdict verdict = Target.Producers.Check(batch, out StoredBatch original);
            if (verdict is SequenceVerdict.Accept or SequenceVerdict.OutOfOrder
                && Target.Budget.Admit(batch, _client) is { } full)
            {
                End(new ProduceOutcome(PartitionFault.OverBudget) { Message = full });
                return ProposalStep.Done;
            }

            switch (verdict)
            {
                case SequenceVerdict.Duplicate:
                    return Repeat(original);
                case SequenceVerdict.OutOfOrder
                    when Target.Producers.MayLackSequence(batch) || FollowsRecovery(batch, point.Term):
                    if (_mayStartSequence)
                        break;
                    _ = RejectGapAsync(isProducerUnknown: true);
                    return ProposalStep.Done;
                case SequenceVerdict.OutOfOrder:
                    _ = RejectGapAsync(isProducerUnknown: false);
                    return ProposalStep.Done;
                case SequenceVerdict.NotOfTransaction:
                    return Refuse(PartitionFault.NotOfTransaction);
                case SequenceVerdict.StaleEpoch:
                    return Refuse(PartitionFault.InvalidProducerEpoch);
            }

            if (batch.IsTransactional && CheckOpen(batch, point.Term) is var fault and not PartitionFault.None)
                return Refuse(fault);
        }

        // After the duplicate check, so that the retry of a stored batch still succeeds.
        bool isTooLarge = Target.IsAtSizeLimit;
        if ((isTooLarge || (!_isRepeat && Target.ExceedsLength(point.NextOffset, _header.RecordCount)))
            && !(_isOwnRedrive && Target.Queue.Kind.OwnsTopic) && _copyOwner == 0)
        {
            End(isTooLarge ? BatchCheck.Full(Target.Settings, Target.Queue) : BatchCheck.TooLong(Target.Queue));
            return ProposalStep.Done;
        }

        if (Target.Teams.Admit(Bytes, _kind) is { } atLimit)
        {
            _ = RejectAtLimitAsync(atLimit);
            return ProposalStep.Done;
        }

        _success = SuccessAt(point.NextOffset, _header.MaxTimestamp);
        return ProposalStep.Append(Seal(point));
    }

    protected internal override void Completed(LogIndex index) => End(_success);

    protected internal override void Failed(ProposalFailure failure) => End(new ProduceOutcome(failure switch
    {
        ProposalFailure.NotLeader or ProposalFailure.Truncated => PartitionFault.NotLeader,
        ProposalFailure.StorageFull => PartitionFault.Storage,
        ProposalFailure.Stopping => PartitionFault.Stopping,
        ProposalFailure.NotEnoughReplicas => PartitionFault.NotEnoughReplicasAfterAppend,
        _ => PartitionFault.TimedOut,
    }));

    ProduceOutcome IValueTaskSource<ProduceOutcome>.GetResult(short token)
    {
        ProduceOutcome outcome = _answer.GetResult(token);
        Release();
        return outcome;
    }

    ValueTaskSourceStatus IValueTaskSource<ProduceOutcome>.GetStatus(short token) => _answer.GetStatus(token);

    void IValueTaskSource<ProduceOutcome>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _answer.OnCompleted(continuation, state, token, flags);

    private SharedBuffer RentReserved(int length)
    {
        try
        {
            return SharedBuffer.Rent(EntryFrame.HeaderSize + length);
        }
        catch (OutOfMemoryException)
        {
            _pool.Memory.Release(length);
            throw;
        }
    }

    // The missing batches may have been acknowledged and then lost, if the log was recovered or restored after the
    // producer's last batch. The terms show that. Only the leader checks sequences, so replicas need not agree on it.
    private bool FollowsRecovery(in ProducerBatch batch, Term term) =>
        !batch.IsTransactional && Target.Producers.FindBeforeGap(batch) is { BaseOffset: var last }
        && term.Value - (last < Target.Replica.LogStart ? 0 : Target.Replica.EpochOf(last).Value)
            >= RecoveryPlan.TermGap;

    private PartitionFault CheckOpen(in ProducerBatch batch, Term term) =>
        Target.Gate.Check(batch.Producer, batch.Epoch, _token, term, Target.Producers);

    private LogEntry Seal(in AppendPoint point) => Seal(_buffer!, _frameStart, _length, _header, point);

    // A duplicate is acknowledged only once the original is committed, because the original may still be lost.
    private ProposalStep Repeat(in StoredBatch original)
    {
        _success = SuccessAt(original.BaseOffset, original.Timestamp);
        if (original.LastOffset >= Target.HighWatermark)
            return ProposalStep.WaitFor(original.Index);

        End(_success);
        return ProposalStep.Done;
    }

    // Producers treat a sequence error as final, and a deposed leader may just lack what its successor acknowledged.
    private async Task RejectGapAsync(bool isProducerUnknown) =>
        End(await Target.Replica.ReadBarrierAsync(CancellationToken.None)
            ? new ProduceOutcome(PartitionFault.OutOfOrderSequence) { IsProducerUnknown = isProducerUnknown }
            : new ProduceOutcome(PartitionFault.NotLeader));

    // Likewise, the successor may have written this very batch, which must not be reported as refused.
    private async Task RejectAtLimitAsync(string reason) =>
        End(!_header.IsIdempotent || await Target.Replica.ReadBarrierAsync(CancellationToken.None)
            ? new ProduceOutcome(PartitionFault.OverBudget) { Message = reason }
            : new ProduceOutcome(PartitionFault.NotLeader));

    private ProposalStep Refuse(PartitionFault fault)
    {
        End(new ProduceOutcome(fault));
        return ProposalStep.Done;
    }

    private ProduceOutcome SuccessAt(Offset baseOffset, long timestamp) => new(PartitionFault.None)
    {
        BaseOffset = baseOffset,
        LogAppendTime = _header.Attributes.IsLogAppendTime ? timestamp : -1,
        LogStart = Target.Replica.LogStart,
    };

    // Sets the outcome, and releases the group's reference.
    private void End(in ProduceOutcome outcome)
    {
        TryAnswer(outcome);
        if (_pool.Deadlines.Remove(_expiry))
            Release();
        Release();
    }

    private void Expire()
    {
        // Only the owner knows whether the batch was appended, so report an outcome that is true either way.
        bool isShort = !_leaderOnly && Target.Replica.Status.InSync.Length < _requiredReplicas;
        TryAnswer(new ProduceOutcome(
            isShort ? PartitionFault.NotEnoughReplicasAfterAppend : PartitionFault.TimedOut));
        Release();
    }

    private void TryAnswer(in ProduceOutcome outcome)
    {
        if (Interlocked.Exchange(ref _answered, 1) == 0)
            _answer.SetResult(outcome);
    }

    private void Release()
    {
        if (Interlocked.Decrement(ref _holders) > 0)
            return;

        _buffer!.Release();
        _pool.Memory.Release(_length);
        _buffer = null;
        _partition = null;
        _client = default;
        _answer.Reset();
        _pool.Return(this);
    }

    private sealed class Expiry(ProduceProposal proposal) : Deadline
    {
        protected internal override void Expired() => proposal.Expire();
    }
}
