using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Storage;

namespace Broker.Server.Compaction;

/// <summary>
/// Decides what one compaction pass keeps: the last non-aborted record of every key, tombstones until their delete
/// horizon, and at least the header of each producer's last batch. Abort markers stay, because readers may need them;
/// commit markers stay while any of their transaction is left. For one pass, with one caller at a time.
/// </summary>
internal sealed class RecordCompaction : ICompactionPolicy, IDisposable
{
    private readonly KeyTable _keys;
    private readonly AbortedRecords _aborted;
    private readonly long _now;
    private readonly long _horizon;
    private readonly long _producersSince;
    private readonly Dictionary<ProducerId, LogIndex> _producers = [];

    /// <summary>The producers for which the pass has kept a batch since their last marker.</summary>
    private readonly HashSet<ProducerId> _inTransaction = [];
    private readonly RecordBatchReader _reader;
    private readonly RecordBatchCleaner _cleaner = new();

    /// <summary>A batch was kept unread. It may hold deleted keys, so the tombstones after it must stay.</summary>
    private bool _keepsTombstones;

    /// <param name="keys">An empty table, which only this pass uses.</param>
    /// <param name="aborted">All aborted transactions in the pass's range, which contains no open one.</param>
    /// <param name="now">Unix milliseconds.</param>
    /// <param name="deleteRetentionMs">How long tombstones are kept, counted from now.</param>
    /// <param name="producersSince">A producer's last batch need not be kept if it is older than this time.</param>
    public RecordCompaction(
        KeyTable keys,
        AbortedRecords aborted,
        long now,
        long deleteRetentionMs,
        long producersSince,
        int maxDecompressedBytes = 256 << 20)
    {
        _reader = new RecordBatchReader(maxDecompressedBytes);
        _keys = keys;
        _aborted = aborted;
        _now = now;
        _horizon = now > long.MaxValue - deleteRetentionMs ? long.MaxValue : now + deleteRetentionMs;
        _producersSince = producersSince;
    }

    /// <summary>The number of records removed for having no key. They predate the topic's compaction policy.</summary>
    public long Keyless { get; private set; }

    /// <summary>The earliest delete horizon of the kept tombstones that has not passed yet.</summary>
    public long NextExpiry { get; private set; } = long.MaxValue;

    public bool TryMap(in LogEntry entry)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(entry.Payload.Span);

        // Each producer counts as a key, so that the table's capacity bounds the memory of both.
        if (!_keys.TryFit(header.RecordCount + _producers.Count + 1))
            return false;
        if (header.IsIdempotent)
            _producers[header.ProducerId] = entry.Index;
        if (header.Attributes.IsControl || IsAborted(header, entry) || !TryOpen(entry))
            return true;
        while (_reader.TryRead(out RecordView record))
        {
            if (record.HasKey)
                _keys.Put(record.Key, entry.Offset + record.OffsetDelta);
        }

        return true;
    }

    public CompactionVerdict Clean(in LogEntry entry, bool isLast)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(entry.Payload.Span);
        if (header.Attributes.IsControl)
            return JudgeMarker(header, entry, isLast);

        CompactionVerdict verdict = JudgeRecords(header, entry, isLast);
        if (header.Attributes.IsTransactional && verdict != CompactionVerdict.Drop)
            _inTransaction.Add(header.ProducerId);
        return verdict;
    }

    public void Dispose()
    {
        _reader.Dispose();
        _cleaner.Dispose();
    }

    private bool IsAborted(in RecordBatchHeader header, in LogEntry entry) =>
        header.Attributes.IsTransactional && _aborted.Have(header.ProducerId, entry.Offset, entry.NextOffset);

    /// <summary>
    /// Keeps a marker that still ends a transaction, which a replay without a checkpoint would otherwise leave open.
    /// </summary>
    private CompactionVerdict JudgeMarker(in RecordBatchHeader header, in LogEntry entry, bool isLast)
    {
        bool endsSomething = _inTransaction.Remove(header.ProducerId);
        bool mayGo = IsCommit(entry)
            && !endsSomething && !isLast && !IsLastOfProducer(header, entry.Index);
        return mayGo ? CompactionVerdict.Drop : CompactionVerdict.Keep;
    }

    /// <summary>Also false for a control batch that is not a transaction marker.</summary>
    private static bool IsCommit(in LogEntry entry)
    {
        try
        {
            return TransactionMarker.Read(entry.Payload) is { IsCommit: true };
        }
        catch (ProtocolException)
        {
            return false;
        }
    }

    private CompactionVerdict JudgeRecords(in RecordBatchHeader header, in LogEntry entry, bool isLast)
    {
        bool needsHorizon = false;
        if (IsAborted(header, entry))
        {
            _cleaner.Begin(horizon: null);
        }
        else if (!TryOpen(entry))
        {
            _keepsTombstones = true;
            return CompactionVerdict.Keep;
        }
        else if (needsHorizon = Judge(entry.Offset, horizon: null))
        {
            _reader.Rewind();
            Judge(entry.Offset, _horizon);
        }

        if (_cleaner.Count == 0 && !isLast && !IsLastOfProducer(header, entry.Index))
            return CompactionVerdict.Drop;
        return _cleaner.Count == header.RecordCount && !needsHorizon
            ? CompactionVerdict.Keep
            : CompactionVerdict.Replace(_cleaner.Build(entry.Payload.Span), _cleaner.MaxTimestamp);
    }

    /// <summary>
    /// Returns false if the batch is unreadable, such as a compressed one that was stored without validation. It then
    /// supersedes no other record, and is kept unchanged.
    /// </summary>
    private bool TryOpen(in LogEntry entry)
    {
        try
        {
            _reader.Open(entry.Payload);
            while (_reader.TryRead(out _))
            {
            }

            _reader.Rewind();
            return true;
        }
        catch (ProtocolException)
        {
            return false;
        }
    }

    /// <summary>
    /// Filters the open batch's records into the cleaner. Returns true if it keeps tombstones and the batch has no
    /// delete horizon yet.
    /// </summary>
    private bool Judge(Offset baseOffset, long? horizon)
    {
        bool hasHorizon = _reader.Header.Attributes.HasDeleteHorizon;
        bool isOver = hasHorizon && _now > _reader.Header.BaseTimestamp;
        bool hasMarks = false;
        _cleaner.Begin(horizon);
        while (_reader.TryRead(out RecordView record))
        {
            if (!record.HasKey)
            {
                Keyless += horizon is null ? 1 : 0;
                continue;
            }

            bool isLatest = !(_keys.LastOf(record.Key) > baseOffset + record.OffsetDelta);
            if (!isLatest || (!record.HasValue && isOver && !_keepsTombstones))
                continue;
            hasMarks |= !record.HasValue;
            _cleaner.Keep(_reader, record);
        }

        if (hasMarks && !isOver)
            NextExpiry = Math.Min(NextExpiry, hasHorizon ? _reader.Header.BaseTimestamp : _horizon);
        return hasMarks && !hasHorizon;
    }

    /// <summary>Errs towards true, because keeping an extra batch is harmless.</summary>
    private bool IsLastOfProducer(in RecordBatchHeader header, LogIndex index) =>
        header.IsIdempotent && header.MaxTimestamp >= _producersSince
        && (!_producers.TryGetValue(header.ProducerId, out LogIndex last) || last <= index);
}
