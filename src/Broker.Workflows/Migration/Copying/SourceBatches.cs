using Broker.Model;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;

namespace Broker.Workflows.Migration.Copying;

/// <summary>
/// What the target appends for one fetch of the source: its committed batches, and empty batches for all other offsets.
/// An empty batch has the timestamp of the last batch that it replaces, which <see cref="TailCheck"/> compares.
/// </summary>
internal sealed class SourceBatches
{
    private SourceBatches(long end) => End = end;

    public List<ReadOnlyMemory<byte>> Batches { get; } = [];

    /// <summary>The target's end offset after these batches.</summary>
    public long End { get; private set; }

    /// <summary>Whether the source has deleted records that the target does not have.</summary>
    public bool IsTrimmed { get; private set; }

    /// <summary>Whether compaction has removed records that follow ones in the target.</summary>
    public bool HasGap { get; private set; }

    /// <param name="end">The target's end offset. The fetch began there, or at the source's later log start.</param>
    /// <param name="skipped">The source's offsets that never had a record.</param>
    /// <exception cref="InvalidDataException">The batches cannot continue the target's log.</exception>
    public static SourceBatches Of(
        FetchResponse.PartitionData data, long end, long fetchOffset, OffsetGaps? skipped = null)
    {
        skipped ??= OffsetGaps.None;
        SourceBatches result = new(end);
        (long read, long timestamp) = (end, -1);
        foreach ((RecordBatchHeader header, ReadOnlyMemory<byte> bytes, bool isCommitted) in Read(data))
        {
            long first = header.BaseOffset.Value;
            if (header.NextOffset.Value <= fetchOffset)
                continue;
            if (first < read)
                throw new InvalidDataException(TailCheck.Diverged(read));
            result.IsTrimmed |= read == end && end > 0 && Math.Min(first, fetchOffset) > end;
            result.HasGap |= end > 0 && (skipped.Distance(Math.Max(read, fetchOffset), first) > 0
                || header.RecordCount < skipped.Distance(first, header.NextOffset.Value));
            if (isCommitted && header.RecordCount > 0)
            {
                result.SkipTo(first, read > result.End ? timestamp : header.MaxTimestamp);
                result.Batches.Add(bytes);
                result.End = header.NextOffset.Value;
            }

            (read, timestamp) = (header.NextOffset.Value, header.MaxTimestamp);
        }

        // A source without records still has an offset at which its next one will be.
        if (read == end && fetchOffset > end && fetchOffset == data.HighWatermark)
            (read, result.IsTrimmed) = (fetchOffset, end > 0);
        result.SkipTo(read, timestamp);
        return result;
    }

    /// <summary>The whole batches of a fetch. Markers and aborted records are not committed.</summary>
    public static IEnumerable<(RecordBatchHeader Header, ReadOnlyMemory<byte> Bytes, bool IsCommitted)> Read(
        FetchResponse.PartitionData data)
    {
        Queue<FetchResponse.AbortedTransaction> aborts =
            new(data.AbortedTransactions?.OrderBy(each => each.FirstOffset).ToArray() ?? []);
        HashSet<ProducerId> aborted = [];
        for (ReadOnlyMemory<byte> rest = data.Records.Memory; rest.Length > RecordBatchLayout.Magic;)
        {
            if (rest.Span[RecordBatchLayout.Magic] is not RecordBatchLayout.CurrentMagic and var magic)
            {
                throw new InvalidDataException(
                    $"the source has records in message format {magic}; copy this topic with MirrorMaker");
            }

            if (rest.Length < RecordBatchLayout.HeaderSize)
                break;
            RecordBatchHeader header = RecordBatchHeader.Read(rest.Span);
            if (header.SizeInBytes < RecordBatchLayout.HeaderSize)
                throw new InvalidDataException($"the source's batch at offset {header.BaseOffset} is corrupt");
            if (header.SizeInBytes > rest.Length)
                break;
            ReadOnlyMemory<byte> bytes = rest[..(int)header.SizeInBytes];
            rest = rest[bytes.Length..];
            while (aborts.TryPeek(out var next) && next.FirstOffset <= header.LastOffset.Value)
                aborted.Add(aborts.Dequeue().ProducerId);

            // Compaction leaves a marker without its record once the transaction's records are gone.
            bool isControl = header.Attributes.IsControl;
            if (isControl && header.RecordCount > 0 && TransactionMarker.Read(bytes) is { IsCommit: false })
                aborted.Remove(header.ProducerId);
            bool isAborted = header.Attributes.IsTransactional && aborted.Contains(header.ProducerId);
            yield return (header, bytes, !isControl && !isAborted);
        }
    }

    private void SkipTo(long offset, long timestamp)
    {
        while (End < offset)
        {
            byte[] batch = EmptyBatch.Create(offset - End, timestamp);
            RecordBatchStamp.Stamp(batch, new(End), Term.Zero);
            Batches.Add(batch);
            End = RecordBatchHeader.Read(batch).NextOffset.Value;
        }
    }
}
