using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using Broker.Server.Partitions.Reading;
using Broker.Server.Partitions.Transactions;

namespace Broker.Server.Partitions;

/// <summary>
/// Validates and recompresses a partition's incoming batches, and proposes them in call order. Ordinary batches are
/// handled on the caller's thread. Expensive ones go to one of the broker's decompression loops, which bounds their
/// memory and keeps them from starving Raft of threads.
/// </summary>
internal sealed class BatchIntake(Partition partition, PartitionResources resources)
{
    private const int InlineBytes = 2 << 20;
    private const long RecordErrorsPerRequest = 10_000;
    private const int MinRecordErrors = 8;

    /// <summary>Batches on the decompression loop. While there are any, later ones queue after them.</summary>
    private int _queued;

    public ValueTask<ProduceOutcome> ProduceAsync(in ProduceBatch batch, in ProduceTerms terms)
    {
        bool isInline = resources.Decompression is not null;
        return Volatile.Read(ref _queued) == 0 && TryProduce(batch, terms, isInline, out var outcome)
            ? outcome
            : QueueAsync(resources.Decompression!, batch, terms);
    }

    private async ValueTask<ProduceOutcome> QueueAsync(DiskReads loop, ProduceBatch batch, ProduceTerms terms)
    {
        Interlocked.Increment(ref _queued);
        int key = partition.Id.Topic.Value.GetHashCode() + partition.Id.Index;
        return await await loop.RunInOrderAsync(key, () =>
        {
            try
            {
                return resources.Time.GetTimestamp() < terms.Deadline
                    && TryProduce(batch, terms, isInline: false, out var outcome)
                        ? outcome
                        : new(new ProduceOutcome(PartitionFault.TimedOut));
            }
            finally
            {
                Interlocked.Decrement(ref _queued);
            }
        });
    }

    /// <summary>Returns false, with the batch unchanged, if it is too expensive to handle inline.</summary>
    private bool TryProduce(
        in ProduceBatch batch, in ProduceTerms terms, bool isInline, out ValueTask<ProduceOutcome> outcome)
    {
        outcome = default;
        TopicSettings settings = partition.Settings;
        Memory<byte> bytes = batch.Buffer.Memory.Slice(batch.Start, batch.Length);
        CompressionType? codec = BatchRecoding.TargetOf(bytes.Span, settings);
        if (isInline && codec is not null && (bytes.Length > InlineBytes || settings.CompressionLevel is not null))
            return false;

        long now = resources.Time.GetUtcNow().ToUnixTimeMilliseconds();
        BatchRules rules = BatchCheck.RulesOf(settings, resources.Limits, now, isRecoded: codec is not null);
        BatchVerdict verdict = RecordBatchValidator.Validate(
            bytes, isInline ? rules with { MaxInflatedBytes = InlineBytes } : rules);
        if (isInline && verdict.ExceedsDecompressionLimit)
            return false;

        if (!verdict.IsValid)
        {
            outcome = new(BatchCheck.Reject(WithShareOfErrors(verdict, batch), settings, rules));
            return true;
        }

        RecordBatchHeader header = BatchCheck.Stamp(bytes.Span, verdict, settings, now);
        outcome = codec is { } target
            ? ProduceRecoded(batch, target, settings, rules, terms)
            : partition.Enter(batch, header, terms);
        return true;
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
        in ProduceBatch batch, CompressionType codec, TopicSettings settings, in BatchRules rules, ProduceTerms terms)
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
