using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Storage;

namespace Broker.Server.Compaction;

/// <summary>
/// What one pass of compaction keeps: of every key the last record that was not aborted, marks of deleted keys for
/// their time, and of the last batch of each producer at least its header. Abort markers stay, because readers may need
/// them; commit markers stay as long as anything of the transaction is left. One pass, one caller at a time.
/// </summary>
internal sealed class RecordCompaction : ICompactionPolicy, IDisposable
{
    private readonly KeyTable _keys;
    private readonly AbortedRecords _aborted;
    private readonly long _now;
    private readonly long _horizon;
    private readonly long _producersSince;
    private readonly Dictionary<ProducerId, LogIndex> _producers = [];

    /// <summary>Something is left of the transaction that the next marker of these ends.</summary>
    private readonly HashSet<ProducerId> _inTransaction = [];
    private readonly RecordBatchReader _reader;
    private readonly RecordBatchCleaner _cleaner = new();

    /// <summary>A batch was kept unread. It may hold deleted keys, so the tombstones after it must stay.</summary>
    private bool _keepsTombstones;

    /// <param name="keys">Empty, and for this pass.</param>
    /// <param name="aborted">All transactions that were, as far as the pass goes: none of them is open.</param>
    /// <param name="now">Unix milliseconds.</param>
    /// <param name="deleteRetentionMs">How long marks of deleted keys stay from now on.</param>
    /// <param name="producersSince">Producers that wrote last before this time need not be remembered.</param>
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

    /// <summary>Records that had no key: they were written before the topic was compacted, and go.</summary>
    public long Keyless { get; private set; }

    public bool TryMap(in LogEntry entry)
    {
        RecordBatchHeader header = RecordBatchHeader.Read(entry.Payload.Span);

        // A producer counts like a key, so that all of it is bounded by the table's room.
        if (_keys.Room < header.RecordCount + _producers.Count + 1)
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
    /// Without its marker a transaction would be open for ever to whoever reads this log without a checkpoint.
    /// </summary>
    private CompactionVerdict JudgeMarker(in RecordBatchHeader header, in LogEntry entry, bool isLast)
    {
        bool endsSomething = _inTransaction.Remove(header.ProducerId);
        bool mayGo = IsCommit(entry)
            && !endsSomething && !isLast && !IsLastOfProducer(header, entry.Index);
        return mayGo ? CompactionVerdict.Drop : CompactionVerdict.Keep;
    }

    /// <summary>False for a control batch that means nothing to a transaction, too.</summary>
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
    /// False: no client can read it either (it came compressed to a topic that was not compacted then, and was not
    /// looked into). Nothing in it stands for anything else, and it stays as it is.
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
    /// Goes over the batch that is open. True: there are marks of deleted keys that stay, and no time for them yet.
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

        return hasMarks && !hasHorizon;
    }

    /// <summary>As far as is known; one batch too many does no harm.</summary>
    private bool IsLastOfProducer(in RecordBatchHeader header, LogIndex index) =>
        header.IsIdempotent && header.MaxTimestamp >= _producersSince
        && (!_producers.TryGetValue(header.ProducerId, out LogIndex last) || last <= index);
}
