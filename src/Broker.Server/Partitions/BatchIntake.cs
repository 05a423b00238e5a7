using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using Broker.Server.Partitions.Reading;
using Broker.Server.Partitions.Teams;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Partitions;

/// <summary>
/// Validates and recompresses a partition's incoming batches, and proposes them in call order. Ordinary batches are
/// handled on the caller's thread. Expensive ones go to one of the broker's decompression loops, which bounds their
/// memory and keeps them from starving Raft of threads. A batch with an unknown schema id waits without a thread.
/// </summary>
internal sealed class BatchIntake(Partition partition, PartitionResources resources)
{
    private const int InlineBytes = 2 << 20;
    private const long RecordErrorsPerRequest = 10_000;
    private const int MinRecordErrors = 8;
    private const string TooSlow = "the batch takes too long to validate against its schemas; send smaller batches";
    private const string NoValidator =
        "the topic validates schemas, but this embedded broker cannot; call WithSchemaRegistry() on its environment";

    /// <summary>Batches on the decompression loop. While there are any, later ones queue after them.</summary>
    private int _queued;

    /// <summary>Completes when the last batch that may wait for the schema registry has been proposed.</summary>
    private Task _lastInLine = Task.CompletedTask;

    private int LoopKey => partition.Id.Topic.Value.GetHashCode() + partition.Id.Index;

    public ValueTask<ProduceOutcome> ProduceAsync(in ProduceBatch batch, in AppendOptions terms)
    {
        bool isInline = resources.Decompression is not null;
        if (Volatile.Read(ref _queued) == 0
            && TryProduce(batch, terms, isInline, isCurrent: false, out var outcome) == IntakeNeed.None)
        {
            return outcome;
        }

        return partition.Settings.ValidatesSchemas || !Volatile.Read(ref _lastInLine).IsCompleted || !isInline
            ? WaitInLineAsync(batch, terms)
            : QueueAsync(resources.Decompression!, batch, terms);
    }

    private async ValueTask<ProduceOutcome> WaitInLineAsync(ProduceBatch batch, AppendOptions terms)
    {
        Interlocked.Increment(ref _queued);
        var turn = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        ValueTask<ProduceOutcome> outcome = default;
        try
        {
            await Interlocked.Exchange(ref _lastInLine, turn.Task);
            ISchemaValidator? schemas = await resources.Schemas;
            if (await AttemptAsync(isCurrent: false) != IntakeNeed.None
                && !(await schemas!.RefreshAsync(Remaining()) && await AttemptAsync(true) == IntakeNeed.None))
            {
                return new ProduceOutcome(PartitionFault.Busy)
                {
                    Message = $"the record's schema id cannot be checked now: {InternalTopics.Schemas} is unavailable",
                };
            }
        }
        finally
        {
            Interlocked.Decrement(ref _queued);
            turn.SetResult();
        }

        return await outcome;

        TimeSpan Remaining() => resources.Time.GetElapsedTime(resources.Time.GetTimestamp(), terms.Deadline);

        Task<IntakeNeed> AttemptAsync(bool isCurrent) =>
            resources.Decompression?.RunInOrderAsync(LoopKey, () => Attempt(isCurrent))
            ?? Task.FromResult(Attempt(isCurrent));

        IntakeNeed Attempt(bool isCurrent)
        {
            if (Remaining() > TimeSpan.Zero)
                return TryProduce(batch, terms, isInline: false, isCurrent, out outcome);
            outcome = new(new ProduceOutcome(PartitionFault.TimedOut));
            return IntakeNeed.None;
        }
    }

    private async ValueTask<ProduceOutcome> QueueAsync(DiskReads loop, ProduceBatch batch, AppendOptions terms)
    {
        Interlocked.Increment(ref _queued);
        return await await loop.RunInOrderAsync(LoopKey, () =>
        {
            try
            {
                return resources.Time.GetTimestamp() < terms.Deadline
                    && TryProduce(batch, terms, isInline: false, isCurrent: false, out var outcome) == IntakeNeed.None
                        ? outcome
                        : new(new ProduceOutcome(PartitionFault.TimedOut));
            }
            finally
            {
                Interlocked.Decrement(ref _queued);
            }
        });
    }

    /// <summary>Unless it returns None, the batch is unchanged and has no outcome.</summary>
    private IntakeNeed TryProduce(
        in ProduceBatch batch, in AppendOptions terms, bool isInline, bool isCurrent,
        out ValueTask<ProduceOutcome> outcome)
    {
        outcome = default;
        TopicSettings settings = partition.Settings;
        Memory<byte> bytes = batch.Buffer.Memory.Slice(batch.Start, batch.Length);
        if (terms.CopyOwner != 0)
            return TryCopy(batch, bytes, terms, isInline, out outcome);

        CompressionType? codec = BatchRecoding.TargetOf(bytes.Span, settings);
        if (isInline && codec is not null && (bytes.Length > InlineBytes || settings.CompressionLevel is not null))
            return IntakeNeed.Thread;

        ISchemaCheck? check = null;
        if (settings.ValidatesSchemas)
        {
            if (!resources.Schemas.IsCompleted)
                return IntakeNeed.Thread;
            check = resources.Schemas.Result?.Begin(partition.Topic, settings, bytes.Length, isInline, isCurrent);
            if (check is null)
                return Refuse(PartitionFault.InvalidRecord, NoValidator, out outcome);
            if (check.Need != IntakeNeed.None)
                return check.Need;
        }

        long now = resources.Time.GetUtcNow().ToUnixTimeMilliseconds();
        BatchRules rules = BatchCheck.RulesOf(settings, partition.Queue, resources.Limits, now, codec is not null);
        if (check is not null)
            rules = rules with { Content = check };
        BatchVerdict verdict = RecordBatchValidator.Validate(
            bytes, isInline ? rules with { MaxInflatedBytes = InlineBytes } : rules);
        if (isInline && verdict.ExceedsDecompressionLimit)
            return IntakeNeed.Thread;
        if (check is { Need: IntakeNeed.SmallerBatch })
            return Refuse(PartitionFault.BatchTooLarge, TooSlow, out outcome);
        if (check is { Need: not IntakeNeed.None })
            return check.Need;

        check?.Complete();
        if (!verdict.IsValid)
        {
            outcome = new(BatchCheck.Reject(WithShareOfErrors(verdict, batch), settings, rules));
            return IntakeNeed.None;
        }

        AppendOptions classified = terms with { Kind = partition.Teams.KindOf(bytes, rules) };
        RecordBatchHeader header = BatchCheck.Stamp(bytes.Span, verdict, settings, now);
        outcome = codec is { } target
            ? ProduceRecoded(batch, target, settings, rules, classified)
            : partition.Enter(batch, header, classified);
        return IntakeNeed.None;
    }

    private IntakeNeed TryCopy(
        in ProduceBatch batch, Memory<byte> bytes, in AppendOptions terms, bool isInline,
        out ValueTask<ProduceOutcome> outcome)
    {
        outcome = default;
        BatchRules rules = BatchCheck.RulesOfCopy(partition.Settings, resources.Limits);
        BatchVerdict verdict = RecordBatchValidator.Validate(
            bytes, isInline ? rules with { MaxInflatedBytes = InlineBytes } : rules);
        if (isInline && verdict.ExceedsDecompressionLimit)
            return IntakeNeed.Thread;
        if (!verdict.IsValid)
        {
            outcome = new(BatchCheck.Reject(verdict, partition.Settings, rules));
            return IntakeNeed.None;
        }

        // This cluster allocates the same producer ids to other producers.
        if (verdict.Header.IsIdempotent || verdict.Header.Attributes.IsTransactional)
            RecordBatchStamp.RemoveProducer(bytes.Span);
        outcome = partition.Begin(
            batch, RecordBatchHeader.Read(bytes.Span),
            terms with { ExpectedOffset = verdict.Header.BaseOffset, Kind = WriteKind.Client });
        return IntakeNeed.None;
    }

    private static IntakeNeed Refuse(PartitionFault fault, string message, out ValueTask<ProduceOutcome> outcome)
    {
        outcome = new(new ProduceOutcome(fault) { Message = message });
        return IntakeNeed.None;
    }

    // The batches of a request share one limit, so that the response stays small however many there are.
    private static BatchVerdict WithShareOfErrors(in BatchVerdict verdict, in ProduceBatch batch)
    {
        int share = (int)Math.Max(MinRecordErrors, RecordErrorsPerRequest * batch.Length / batch.Buffer.Length);
        return !batch.Exclusive && verdict.RecordErrors is { } errors && errors.Count > share
            ? verdict with { RecordErrors = [.. errors.Take(share)] }
            : verdict;
    }

    private ValueTask<ProduceOutcome> ProduceRecoded(
        in ProduceBatch batch, CompressionType codec, TopicSettings settings, in BatchRules rules, AppendOptions terms)
    {
        ProduceBatch recoded;
        try
        {
            recoded = BatchRecoding.Recode(batch, codec, settings.CompressionLevel, rules);
        }
        catch (ProtocolException unreadable)
        {
            return new(new ProduceOutcome(PartitionFault.InvalidRecord) { Message = unreadable.Message });
        }

        ValueTask<ProduceOutcome> outcome = recoded.Length > rules.MaxBatchBytes
            ? new(BatchCheck.TooLarge(recoded.Length, settings, rules))
            : partition.Enter(recoded, RecordBatchHeader.Read(recoded.Buffer.Span[recoded.Start..]), terms);
        recoded.Buffer.Release();
        return outcome;
    }
}
