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

    /// <summary>Applies to the records that were dead-lettered <see cref="HopLimit"/> times.</summary>
    public LoopAction AtHopLimit { get; init; } = LoopAction.Hold;

    public int HopLimit { get; init; } = MaxHops;

    /// <summary>Whether its letters are diverted. A batch has one target, so it ends where that changes.</summary>
    public bool IsDiverted { get; private set; }

    /// <summary>The records that were left out, and stay pending at the hop limit.</summary>
    public OffsetSet Held { get; } = new();

    public int Count => _letters.Count;

    /// <summary>The number of records that were discarded at the hop limit.</summary>
    public int Looping { get; private set; }

    /// <summary>The records that were left out for that reason, or whose dead letters have only their origin.</summary>
    public RangeMap<bool> Lost { get; } = new();

    /// <summary>Returns null if there is nothing to write. May decompress, so it can be slow.</summary>
    /// <param name="read">The log from the first pending record on.</param>
    /// <param name="copies">False writes only the origin of each record.</param>
    /// <exception cref="UncopiedLetterException">A record cannot be copied, and must stay pending.</exception>
    public byte[]? Build(LogSlices read, bool copies, ResourceLimits limits)
    {
        int maxBytes = 2 * limits.DecompressionBytes;
        using var reader = new RecordBatchReader(maxBytes);
        if (StoredBatches.In(read).All(batch => TryAddBatch(reader, batch, copies, maxBytes)))
            TryAddMissing(read.NextOffset.Value, "compacted");
        if (_letters.Count == 0)
            return null;

        // A record above the target size is alone in its batch.
        int limit = Math.Max(limits.MaxBatchBytes, TargetBytes) + HeaderAllowance;
        if (_letters[0] is { Source: { } source, Headers: var added })
            return Compress(source, CopiedName, added, limit);
        byte[] built = Encode();
        return built.Length <= limit ? built : Compress(new(built, 0, maxBytes), static name => name, [], limit);
    }

    /// <summary>Null for a header of an earlier dead-lettering. Delay and expiry must no longer apply.</summary>
    private static string? CopiedName(string name) =>
        QueueHeaders.IsSchedule(name)
            ? QueueHeaders.DeadLetterOriginalPrefix + name
        : name.StartsWith(QueueHeaders.DeadLetterPrefix, StringComparison.Ordinal)
            && !name.StartsWith(QueueHeaders.DeadLetterOriginalPrefix, StringComparison.Ordinal) ? null
        : name;

    private static List<Header> HeadersOf(in RecordView record)
    {
        List<Header> headers = [];
        foreach (RecordHeaderView header in record.Headers)
            headers.Add(new(Encoding.UTF8.GetString(header.Key), header.HasValue ? header.Value.ToArray() : null));
        return headers;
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
                if (!TryAddIfPending(header, record, copies, readLarge: null))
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
        using var buffer = new BoundedBuffer(maxBytes);
        using var records = new RecordScanner(batch, rules);
        try
        {
            for (int i = 0; i < header.RecordCount && pending.TryFind(End, out _); i++)
            {
                int index = i;
                bool fits = records.ReadContent(buffer, out RecordView record);
                if (!TryAddIfPending(header, record, copies, fits ? null : () => new(batch, index, maxBytes)))
                    return false;
            }

            return true;
        }
        catch (ProtocolException) when (!records.ExceededLimit)
        {
            return TryAddMissing(header.NextOffset.Value, "unreadable");
        }
        catch (ProtocolException)
        {
            // A broker with a larger heap has accepted the batch. The earlier dead letters go first.
            return _letters.Count > 0 ? false : throw new UncopiedLetterException(
                $"The batch at offset {header.BaseOffset} needs more memory to decompress. Raise this broker's heap.",
                header.NextOffset.Value);
        }
    }

    /// <param name="readLarge">Null unless the record exceeds the buffer, so that it has only its deltas.</param>
    private bool TryAddIfPending(
        in RecordBatchHeader header, in RecordView record, bool copies, Func<LargeRecord>? readLarge)
    {
        long offset = header.BaseOffset.Value + record.OffsetDelta;
        if (offset < End || !pending.TryFind(offset, out OffsetRun<RecordState> next) || next.First != offset)
            return true;
        long timestamp = StoredBatches.TimestampOf(header, record.TimestampDelta);
        if (!TryAddMissing(offset, "compacted"))
            return false;
        if (readLarge is not null)
            return _letters.Count == 0 && TryAddRecord(offset, timestamp, record, copies, readLarge());
        if (next.Value.Status != RecordStatus.Expired || Selection?.Matches(record, timestamp) != false)
            return TryAddRecord(offset, timestamp, record, copies, large: null);
        End = offset + 1;
        return true;
    }

    private bool TryAddRecord(long offset, long timestamp, in RecordView record, bool copies, LargeRecord? large)
    {
        List<Header> headers = [];
        uint hops = 0;
        foreach ((string name, byte[]? value) in large?.Headers ?? HeadersOf(record))
        {
            if (name == QueueHeaders.DeadLetterHops && uint.TryParse(value.AsSpan(), out uint earlier))
                hops = earlier;
            if (copies && large is null && CopiedName(name) is { } copied)
                headers.Add(new Header(copied, value));
        }

        LoopAction action = hops >= HopLimit ? AtHopLimit : LoopAction.Write;
        if (action is LoopAction.Hold or LoopAction.Discard)
        {
            if (action == LoopAction.Hold)
                Held.Add(offset, offset + 1);
            else
                Lost.Set(offset, offset + 1, true);
            (Looping, End) = (Looping + (action == LoopAction.Hold ? 0 : 1), offset + 1);
            return true;
        }

        if (_letters.Count == 0)
            IsDiverted = action == LoopAction.Divert;
        else if (IsDiverted != (action == LoopAction.Divert))
            return false;

        headers.AddRange(OriginOf(offset, timestamp, hops + 1L));
        if (!copies)
            return TryAdd(new(offset, null, null, [.. headers, Text(QueueHeaders.DeadLetterOmitted, "disabled")]));
        if (large is not null)
            return TryAdd(new(offset, null, null, headers) { Source = large });
        byte[]? key = record.HasKey ? record.Key.ToArray() : null;
        return TryAdd(new(offset, key, record.HasValue ? record.Value.ToArray() : null, headers));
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
        int size = letter.Source?.Length
            ?? RecordBatchBuilder.MaxSizeOf(letter.Key?.Length ?? 0, letter.Value?.Length ?? 0, letter.Headers);
        if (_letters.Count > 0 && _bytes + size > TargetBytes)
            return false;
        _letters.Add(letter);
        if (letter.Headers[^1].Key == QueueHeaders.DeadLetterOmitted)
            Lost.Set(letter.Offset, letter.Offset + 1, true);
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
            RecordStatus.Dropped => "overflow",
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

    /// <summary>Exceeds this broker's limit if it must, as for a record that a larger heap has accepted.</summary>
    private byte[] Compress(LargeRecord record, Func<string, string?> rename, List<Header> added, int limit) =>
        record.ToBatch(now, rename, added, limit)
        ?? record.ToBatch(now, rename, added, ResourceLimits.Unlimited.MaxBatchBytes + HeaderAllowance)
        ?? throw new UncopiedLetterException(
            $"Offset {_letters[0].Offset} does not compress to 64 MiB. Save it with `broker consume`, and remove it "
            + "with `broker topic delete-records`.",
            End);

    private byte[] Encode()
    {
        using var builder = new RecordBatchBuilder();
        foreach (Letter letter in _letters)
            builder.Append(now, letter.Key, letter.Value, letter.Headers);
        return builder.Build().ToArray();
    }

    private sealed record Letter(long Offset, byte[]? Key, byte[]? Value, List<Header> Headers)
    {
        /// <summary>If set, it supplies the key, the value and the original headers.</summary>
        public LargeRecord? Source { get; init; }
    }
}
