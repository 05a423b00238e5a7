using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using Broker.Server.Configuration;
using Broker.Server.Partitions.Reading;
using Broker.Server.Queues;
using Broker.Server.Routing.Operations;
using Broker.Storage;

namespace Broker.Server.Routing.Reading;

/// <summary>Copies records out of fetched batches into one page, until that is full.</summary>
/// <param name="decompression">Decodes compressed batches, which can take too long for an I/O thread.</param>
internal sealed class RecordDecoder(FetchOptions options, ResourceLimits limits, DiskReads decompression)
{
    private bool _wasThrottled;

    public List<IncomingRecord> Records { get; } = [];

    public long Bytes { get; private set; }

    public bool IsFull => Records.Count >= options.MaxRecords || Bytes >= options.MaxBytes;

    /// <summary>Whether the memory budget forbids starting the page.</summary>
    public bool LacksMemory => Records.Count == 0 && options.Memory is { IsFull: true };

    /// <summary>Whether a part was left undecoded for lack of memory since the last call.</summary>
    public bool TakeThrottled() => Interlocked.Exchange(ref _wasThrottled, false);

    /// <summary>Returns the page's bytes to the budget. Call it once, when the page passes to the caller.</summary>
    public void ReleaseMemory() => options.Memory?.Release(Bytes);

    /// <summary>Adds the records from an offset on. Of a receive or browse, it adds only those in its ranges.</summary>
    /// <returns>The first offset that was not examined, and the reason if that record is unreadable.</returns>
    public ValueTask<(long Next, string? Failure)> AddAsync(PollCall call, PollResult part, long from) =>
        BatchesOf(part).Any(static batch => RecordBatchHeader.Read(batch.Span).Attributes.Compression != default)
            ? new(decompression.RunAsync(() => Add(call, part, from)))
            : new(Add(call, part, from));

    public static IEnumerable<ReadOnlyMemory<byte>> BatchesOf(PollResult part) =>
        Enumerable.Range(0, part.Records.PieceCount).SelectMany(index => StoredBatches.In(part.Records.Piece(index)));

    private static byte[] Copy(RecordView view)
    {
        byte[] bytes = HeapGuard.Allocate(view.Key.Length + view.Value.Length + view.HeaderBytes.Length);
        view.Key.CopyTo(bytes);
        view.Value.CopyTo(bytes.AsSpan(view.Key.Length));
        view.HeaderBytes.CopyTo(bytes.AsSpan(view.Key.Length + view.Value.Length));
        return bytes;
    }

    private (long Next, string? Failure) Add(PollCall call, PollResult part, long next)
    {
        // Checked here and not earlier: one batch can queue thousands of readers at the decompression loop.
        _wasThrottled = LacksMemory;
        if (_wasThrottled)
            return (next, null);

        int range = 0;
        try
        {
            foreach (ReadOnlyMemory<byte> batch in BatchesOf(part))
            {
                RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
                if (header.NextOffset.Value > next
                    && StoredBatches.IsDeliverable(header, (part as LogReadResult)?.Aborted ?? [])
                    && !TryAddBatch(call, part, batch, ref next, ref range))
                {
                    break;
                }

                next = Math.Max(next, header.NextOffset.Value);
            }

            return (next, null);
        }
        catch (ProtocolException unreadable)
        {
            return (next, unreadable.Message);
        }
    }

    /// <summary>False if the page became full first.</summary>
    private bool TryAddBatch(PollCall call, PollResult part, ReadOnlyMemory<byte> batch, ref long next, ref int range)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
        next = Math.Max(next, header.BaseOffset.Value);
        if (IsFull)
            return false;
        if (Crc32C.Compute(batch.Span[RecordBatchLayout.Attributes..]) != header.Crc)
            throw new ProtocolException("its batch has a wrong checksum");

        int maxBytes = 2 * limits.DecompressionBytes;
        var rules = new BatchRules(int.MaxValue, OpenCompressed: true, int.MaxValue) { MaxBufferBytes = maxBytes };
        using var buffer = new BoundedBuffer(maxBytes);
        using var records = new RecordScanner(batch, rules);
        for (int i = 0; i < header.RecordCount; i++)
        {
            bool hasContent = records.ReadContent(buffer, out RecordView view);
            long offset = header.BaseOffset.Value + view.OffsetDelta;
            while (range < part.Ranges.Count && part.Ranges[range].Last < offset)
                range++;
            bool isListed = range < part.Ranges.Count && part.Ranges[range].First <= offset;
            if (offset < next || !(isListed || call is ReadCall))
                continue;

            next = offset;
            if (IsFull)
                return false;
            if (!hasContent && !options.AllowsLargeRecords)
                throw new ProtocolException($"it decompresses to more than {maxBytes} bytes");

            ReadOnlyMemory<byte> bytes = Copy(view);
            (int keyEnd, int valueEnd) = (view.Key.Length, view.Key.Length + view.Value.Length);
            Records.Add(new IncomingRecord(part.Index, offset, StoredBatches.TimestampOf(header, view.TimestampDelta))
            {
                Key = view.HasKey ? bytes[..keyEnd] : default(ReadOnlyMemory<byte>?),
                Value = view.HasValue ? bytes[keyEnd..valueEnd] : default(ReadOnlyMemory<byte>?),
                HeaderCount = view.HeaderCount,
                HeaderBytes = bytes[valueEnd..],
                Large = hasContent ? null : new(batch.ToArray(), i, maxBytes),
                DeliveryCount = isListed ? part.Ranges[range].DeliveryCount : 0,
                Receipt = call is ReceiveCall receive
                    ? new(call.Topic, part.Index, offset, receive.Holder, call.Owner)
                    : default,
            });
            options.Memory?.Reserve(Records[^1].Size);
            (Bytes, next) = (Bytes + Records[^1].Size, offset + 1);
        }

        return true;
    }
}
