using System.Runtime.InteropServices;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using Broker.Server.Queues.State;

namespace Broker.Server.Queues;

/// <summary>Lists the records of stored batches as runs. Not thread-safe.</summary>
internal sealed class BatchScanner(SharePartition share, QueueResources resources)
{
    /// <summary>Larger batches are decompressed and parsed on a dedicated loop.</summary>
    public const int InlineInflatedBytes = 2 << 20;

    /// <summary>Bounds the list, since a small compressed batch can hold millions of records.</summary>
    private const int MaxRuns = 1 << 16;
    private const int RetainedRuns = 1 << 8;

    /// <summary>Due at once, but it makes a fetch read the record's own times instead of trusting the index.</summary>
    private static readonly DeliveryWindow Unknown = new(1, long.MaxValue);

    private readonly List<ScheduledRun> _runs = [];
    private readonly List<IdentifiedRecord> _ids = [];

    /// <summary>The result of the last scan.</summary>
    public ReadOnlySpan<ScheduledRun> Runs => CollectionsMarshal.AsSpan(_runs);

    /// <summary>Of the last scan, if its classifier reads them.</summary>
    public ReadOnlySpan<IdentifiedRecord> Ids => CollectionsMarshal.AsSpan(_ids);

    /// <summary>Lists the records from an offset on.</summary>
    /// <param name="classifier">Null reads only delays and expiry times.</param>
    /// <returns>
    /// Where it stopped: later records are not listed. Null for an unreadable batch, whose offsets are all listed for
    /// the consumer to handle.
    /// </returns>
    public async ValueTask<long?> ScanAsync(ReadOnlyMemory<byte> batch, long from, RecordClassifier? classifier) =>
        (batch.Length > InlineInflatedBytes ? null : TryScan(batch, from, classifier, InlineInflatedBytes))
        ?? await ScanLargeAsync(batch, from, classifier);

    public void Trim()
    {
        _runs.Clear();
        _runs.Capacity = Math.Min(_runs.Capacity, RetainedRuns);
        _ids.Clear();
        _ids.Capacity = Math.Min(_ids.Capacity, RetainedRuns);
    }

    /// <summary>Applies the group's TTL, which starts when a record is due. One without a timestamp has none.</summary>
    private static DeliveryWindow Limit(DeliveryWindow window, long timestamp, long ttl)
    {
        long start = Math.Min(Math.Max(timestamp, window.DeliverAt), long.MaxValue / 2);
        return ttl > 0 && timestamp >= 0 ? window with { ExpiresAt = Math.Min(window.ExpiresAt, start + ttl) } : window;
    }

    private Task<long?> ScanLargeAsync(ReadOnlyMemory<byte> batch, long from, RecordClassifier? classifier) =>
        resources.Decompression.RunAsync(() => TryScan(batch, from, classifier, int.MaxValue));

    private long? TryScan(ReadOnlyMemory<byte> batch, long from, RecordClassifier? classifier, int maxInflatedBytes)
    {
        var rules = new BatchRules(int.MaxValue, OpenCompressed: true, maxInflatedBytes)
        {
            MaxBufferBytes = resources.Limits.DecompressionBytes,
        };
        try
        {
            _runs.Clear();
            _ids.Clear();
            return Scan(batch, from, classifier, rules);
        }
        catch (ProtocolException)
        {
            long end = RecordBatchHeader.Read(batch.Span).NextOffset.Value;
            _runs.Clear();
            _runs.Add(new(from, end, Unknown) { IsUnmatched = classifier is { HasFilter: true } });
            return null;
        }
    }

    private long Scan(ReadOnlyMemory<byte> batch, long from, RecordClassifier? classifier, BatchRules rules)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
        using BoundedBuffer? buffer = classifier is null ? null : new(2 * resources.Limits.DecompressionBytes);
        using var records = new RecordScanner(batch, rules);
        QueueRules queue = share.Config;
        long ttl = queue.TtlMs ?? 0;
        for (int i = 0; i < header.RecordCount; i++)
        {
            scoped RecordView record = default;
            bool isRead = buffer is null ? records.MoveNext() : records.MoveNextWithContent(buffer, out record);
            if (!isRead && buffer is null)
                throw new ProtocolException($"record {i} of the batch at {header.BaseOffset} is malformed");
            long offset = header.BaseOffset.Value + records.OffsetDelta;
            if (offset < from || offset > header.LastOffset.Value)
                continue;
            if (_ids.Count == MaxRuns)
                return offset;

            (from, bool isUnmatched) = (offset + 1, false);
            long timestamp = StoredBatches.TimestampOf(header, records.TimestampDelta);
            RecordTraits traits = classifier?.Classify(record, timestamp, out isUnmatched) ?? default;
            DeliveryWindow window =
                isRead && !isUnmatched ? Limit(records.WindowAt(timestamp), timestamp, ttl) : Unknown;
            if (queue.IsDeclared && timestamp >= 0 && (queue.TtlMs == 0 || window.ExpiresAt == timestamp))
                window = window with { ExpiresAt = QueueRules.ZeroTtlExpiry(timestamp, share.ConsumedSince) };
            int bytes = queue.MaxBytes is null ? 0 : record.Value.Length;
            if (_runs is [.., var last] && last.End == offset && last.Window == window && last.Traits == traits
                && last.IsUnmatched == isUnmatched && last.BodyBytes == bytes)
                _runs[^1] = last with { End = from };
            else if (_runs.Count < MaxRuns)
                _runs.Add(new(offset, from, window) { Traits = traits, IsUnmatched = isUnmatched, BodyBytes = bytes });
            else
                return offset;
            if (classifier is { ReadsIds: true } && isRead && MessageIds.Of(record) is var (id, delay))
                _ids.Add(new(offset, id, timestamp) { Delay = delay });
        }

        return header.NextOffset.Value;
    }
}
