using System.Globalization;
using System.Text;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Records;
using Broker.Server.Configuration;
using Broker.Server.Queues.State;
using Broker.Storage;
using Header = System.Collections.Generic.KeyValuePair<string, byte[]?>;

namespace Broker.Server.Queues.DeadLetters;

/// <summary>Builds one batch of dead letters from a prefix of the pending records.</summary>
internal sealed class DeadLetterBatch(TopicPartition origin, string group, RangeMap<RecordState> pending, long now)
{
    public const int MaxHops = 16;

    private const int TargetBytes = 512 << 10;

    /// <summary>A peer frame has this much space beyond the largest batch that a producer may write.</summary>
    private const int HeaderAllowance = 64 << 10;

    private readonly List<Letter> _letters = [];
    private long _bytes;

    /// <summary>The batch covers the pending records below this offset.</summary>
    public long End { get; private set; }

    public RangeMap<WorkerError> Errors { get; init; } = new();

    /// <summary>Expired records that it does not match are left out: the group never wanted them.</summary>
    public RecordClassifier? Selection { get; init; }

    public int Count => _letters.Count;

    /// <summary>The records that were left out because they reached <see cref="MaxHops"/>.</summary>
    public int Looping { get; private set; }

    /// <summary>The dead letters that have only their origin.</summary>
    public int WithoutContent => _letters.Count(letter => letter.Headers[^1].Key == QueueHeaders.DeadLetterOmitted);

    /// <summary>Returns null if there is nothing to write. May decompress, so it can be slow.</summary>
    /// <param name="read">The log from the first pending record on.</param>
    /// <param name="copies">False writes only the origin of each record.</param>
    public byte[]? Build(LogSlices read, bool copies, ResourceLimits limits)
    {
        int maxBytes = 2 * limits.DecompressionBytes;
        using var reader = new RecordBatchReader(maxBytes);
        if (StoredBatches.In(read).All(batch => TryAddBatch(reader, batch, copies, maxBytes)))
            TryAddMissing(read.NextOffset.Value, "compacted");
        if (_letters.Count == 0)
            return null;

        long limit = Math.Max(limits.MaxBatchBytes, TargetBytes) + HeaderAllowance;
        byte[] built = Encode(_bytes > limit ? CompressionType.Zstd : CompressionType.None);
        if (built.Length <= limit)
            return built;

        // A record above the target size is alone in its batch.
        _letters[0] = OriginOnly(_letters[0].Offset, "too-large");
        return Encode(CompressionType.None);
    }

    private static Header Text(string name, string value) => new(name, Encoding.UTF8.GetBytes(value));

    private static Header Number(string name, long value) => Text(name, value.ToString(CultureInfo.InvariantCulture));

    private bool TryAddBatch(RecordBatchReader reader, ReadOnlyMemory<byte> batch, bool copies, int maxBytes)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
        if (!TryAddMissing(header.BaseOffset.Value, "compacted"))
            return false;
        if (!pending.TryFind(End, out OffsetRun<RecordState> next) || next.First > header.LastOffset.Value)
            return true;

        try
        {
            reader.Open(batch);
            while (reader.TryRead(out RecordView record))
            {
                if (!TryAddIfPending(header, record, copies, hasContent: true))
                    return false;
            }

            return true;
        }
        catch (ProtocolException)
        {
            return TryAddStreamed(batch, copies, maxBytes);
        }
    }

    /// <summary>Produce accepts batches that are too large to decompress at once.</summary>
    private bool TryAddStreamed(ReadOnlyMemory<byte> batch, bool copies, int maxBytes)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(batch.Span);
        var rules = new BatchRules(int.MaxValue, OpenCompressed: true, int.MaxValue) { MaxBufferBytes = maxBytes };
        try
        {
            using var buffer = new BoundedBuffer(maxBytes);
            using var records = new RecordScanner(batch, rules);
            for (int i = 0; i < header.RecordCount && pending.TryFind(End, out _); i++)
            {
                bool hasContent = records.ReadContent(buffer, out RecordView record);
                if (!TryAddIfPending(header, record, copies, hasContent))
                    return false;
            }

            return true;
        }
        catch (ProtocolException)
        {
            return TryAddMissing(header.NextOffset.Value, "unreadable");
        }
    }

    private bool TryAddIfPending(in RecordBatchHeader header, in RecordView record, bool copies, bool hasContent)
    {
        long offset = header.BaseOffset.Value + record.OffsetDelta;
        if (offset < End || !pending.TryFind(offset, out OffsetRun<RecordState> next) || next.First != offset)
            return true;
        long timestamp = StoredBatches.TimestampOf(header, record.TimestampDelta);
        if (!TryAddMissing(offset, "compacted"))
            return false;
        if (!hasContent)
            return TryAdd(OriginOnly(offset, "too-large"));
        if (next.Value.Status != RecordStatus.Expired || Selection?.Matches(record, timestamp) != false)
            return TryAddRecord(offset, timestamp, record, copies);
        End = offset + 1;
        return true;
    }

    private bool TryAddRecord(long offset, long timestamp, in RecordView record, bool copies)
    {
        List<Header> headers = [];
        uint hops = 0;
        foreach (RecordHeaderView header in record.Headers)
        {
            string name = Encoding.UTF8.GetString(header.Key);
            if (name == QueueHeaders.DeadLetterHops && uint.TryParse(header.Value, out uint earlier))
                hops = earlier;
            if (name is QueueHeaders.DeliverAt or QueueHeaders.Delay or QueueHeaders.ExpiresAt
                or QueueHeaders.TimeToLive)
            {
                name = QueueHeaders.DeadLetterOriginalPrefix + name;
            }

            bool isReplaced = name.StartsWith(QueueHeaders.DeadLetterPrefix, StringComparison.Ordinal)
                && !name.StartsWith(QueueHeaders.DeadLetterOriginalPrefix, StringComparison.Ordinal);
            if (copies && !isReplaced)
                headers.Add(new Header(name, header.HasValue ? header.Value.ToArray() : null));
        }

        if (hops >= MaxHops)
        {
            (Looping, End) = (Looping + 1, offset + 1);
            return true;
        }

        headers.AddRange(OriginOf(offset, timestamp, hops + 1));
        if (!copies)
            headers.Add(Text(QueueHeaders.DeadLetterOmitted, "disabled"));
        byte[]? key = copies && record.HasKey ? record.Key.ToArray() : null;
        return TryAdd(new Letter(offset, key, copies && record.HasValue ? record.Value.ToArray() : null, headers));
    }

    private bool TryAddMissing(long end, string cause)
    {
        while (pending.TryFind(End, out OffsetRun<RecordState> next) && next.First < end)
        {
            if (!TryAdd(OriginOnly(next.First, cause)))
                return false;
        }

        return true;
    }

    private bool TryAdd(Letter letter)
    {
        int size = RecordBatchBuilder.MaxSizeOf(letter.Key?.Length ?? 0, letter.Value?.Length ?? 0, letter.Headers);
        if (_letters.Count > 0 && _bytes + size > TargetBytes)
            return false;
        _letters.Add(letter);
        (_bytes, End) = (_bytes + size, letter.Offset + 1);
        return true;
    }

    private Letter OriginOnly(long offset, string cause) =>
        new(offset, null, null, [.. OriginOf(offset, -1, 1), Text(QueueHeaders.DeadLetterOmitted, cause)]);

    private Header[] OriginOf(long offset, long timestamp, long hops)
    {
        pending.TryFind(offset, out OffsetRun<RecordState> run);
        string reason = run.Value.Status switch
        {
            RecordStatus.Rejected => "rejected",
            RecordStatus.Exhausted => "delivery-limit",
            _ => "expired",
        };
        Header[] error = Errors.TryFind(offset, out OffsetRun<WorkerError> given) && given.First == offset
            ? [Text(QueueHeaders.DeadLetterError, given.Value.Text)]
            : [];
        return
        [
            Text(QueueHeaders.DeadLetterTopic, origin.Topic),
            Number(QueueHeaders.DeadLetterPartition, origin.Partition),
            Number(QueueHeaders.DeadLetterOffset, offset),
            Number(QueueHeaders.DeadLetterTimestamp, timestamp),
            Text(QueueHeaders.DeadLetterGroup, group),
            Number(QueueHeaders.DeadLetterDeliveryCount, run.Value.Deliveries),
            Text(QueueHeaders.DeadLetterReason, reason),
            .. error,
            Number(QueueHeaders.DeadLetterHops, hops),
        ];
    }

    private byte[] Encode(CompressionType compression)
    {
        using var builder = new RecordBatchBuilder(compression);
        foreach (Letter letter in _letters)
            builder.Append(now, letter.Key, letter.Value, letter.Headers);
        return builder.Build().ToArray();
    }

    private sealed record Letter(long Offset, byte[]? Key, byte[]? Value, List<Header> Headers);
}
