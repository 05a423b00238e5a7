using System.Buffers;
using Broker.Protocol.Compression;

namespace Broker.Protocol.Records;

/// <summary>
/// Iterates over the offsets and timestamps of a batch's records. Compressed records are streamed, and keys, values and
/// most headers are skipped, so memory does not grow with their size. Dispose it after use.
/// </summary>
internal ref struct RecordScanner
{
    private readonly ChunkDecoder? _decoder;
    private ReadOnlySpan<byte> _chunk;
    private int _position;
    private long _chunkStart;
    private bool _isLastChunk;
    private ScheduleHeaders _schedule;

    /// <param name="batch">Exactly one record batch, including its header.</param>
    /// <param name="rules">Supplies the decompression limits.</param>
    /// <exception cref="ProtocolException">The codec is unknown.</exception>
    public RecordScanner(ReadOnlyMemory<byte> batch, scoped in BatchRules rules)
    {
        CompressionType codec = RecordBatchHeader.Read(batch.Span).Attributes.Compression;
        ReadOnlyMemory<byte> records = batch[RecordBatchLayout.HeaderSize..];
        _isLastChunk = codec == CompressionType.None;
        if (_isLastChunk)
            _chunk = records.Span;
        else
            _decoder = ChunkDecoder.Create(codec, records, rules.MaxInflatedBytes, rules.MaxBufferBytes);
    }

    /// <summary>The current record's timestamp minus the batch's base timestamp, in milliseconds.</summary>
    public long TimestampDelta { get; private set; }

    /// <summary>The current record's offset minus the batch's base offset.</summary>
    public int OffsetDelta { get; private set; }

    /// <summary>False if the current record's key is null.</summary>
    public bool HasKey { get; private set; }

    /// <summary>Whether decompression has failed because of a limit, and not because of corrupt input.</summary>
    public readonly bool ExceededLimit => _decoder is { ExceededLimit: true };

    /// <summary>The uncompressed bytes of the records so far, including the current one.</summary>
    public readonly long Consumed => _chunkStart + _position;

    /// <summary>The current record's delay and expiry. Malformed headers are ignored.</summary>
    /// <param name="timestamp">The record's timestamp in Unix milliseconds.</param>
    public readonly DeliveryWindow WindowAt(long timestamp) =>
        _schedule.IsPresent ? _schedule.WindowAt(timestamp) : DeliveryWindow.Always;

    /// <summary>Advances to the next record. Returns false if there is none or it is malformed.</summary>
    /// <exception cref="ProtocolException">The compressed stream is corrupt or exceeds a limit.</exception>
    public bool MoveNext()
    {
        if (_schedule.IsPresent)
            _schedule = default;
        int end = _position;
        if (!RecordParser.TryRead(_chunk, ref end, out RecordView record))
            return TryReadAcrossChunks();

        _position = end;
        (TimestampDelta, OffsetDelta, HasKey) = (record.TimestampDelta, record.OffsetDelta, record.HasKey);
        foreach (RecordHeaderView header in record.Headers)
            _schedule.Add(header.Key, header.Value);
        return true;
    }

    /// <summary>Like <see cref="ReadContent"/>, but also sets the properties of the current record.</summary>
    public bool MoveNextWithContent(BoundedBuffer buffer, out RecordView record)
    {
        if (_schedule.IsPresent)
            _schedule = default;
        bool fits = ReadContent(buffer, out record);
        (TimestampDelta, OffsetDelta, HasKey) = (record.TimestampDelta, record.OffsetDelta, record.HasKey);
        foreach (RecordHeaderView header in record.Headers)
            _schedule.Add(header.Key, header.Value);
        return fits;
    }

    /// <summary>Reads the next record with its content. Use it instead of <see cref="MoveNext"/>.</summary>
    /// <param name="buffer">Holds a record that spans several chunks of a compressed stream.</param>
    /// <param name="record">Valid until the next call.</param>
    /// <returns>False if the record exceeds the buffer. It is skipped, and only its deltas are set.</returns>
    /// <exception cref="ProtocolException">The record is missing or malformed, or the stream is unreadable.</exception>
    public bool ReadContent(BoundedBuffer buffer, out RecordView record)
    {
        int position = _position;
        if (RecordParser.TryRead(_chunk, ref position, out record))
        {
            _position = position;
            return true;
        }

        if (!TryReadInt32(out int length) || length < 0)
            throw Malformed();
        long end = Consumed + length;
        buffer.Clear();
        if (length > buffer.RoomLeft - ZigZag.MaxInt32Bytes)
        {
            record = TrySkip(1) && TryReadInt64(out long time) && TryReadInt32(out int offset)
                && TrySkip((int)(end - Consumed))
                ? new RecordView { TimestampDelta = time, OffsetDelta = offset }
                : throw Malformed();
            return false;
        }

        buffer.Advance(ZigZag.Write(buffer.GetSpan(ZigZag.MaxInt32Bytes + length), length));
        while (Consumed < end && HasMore())
        {
            int count = (int)Math.Min(end - Consumed, _chunk.Length - _position);
            buffer.Write(_chunk.Slice(_position, count));
            _position += count;
        }

        position = 0;
        return RecordParser.TryRead(buffer.WrittenSpan, ref position, out record) ? true : throw Malformed();

        static ProtocolException Malformed() => new("a record of the batch is malformed");
    }

    /// <summary>Releases the decompression buffers.</summary>
    public readonly void Dispose() => _decoder?.Dispose();

    /// <summary>Whether any byte is left. At the end of the stream this verifies the codec's trailer.</summary>
    internal bool HasMore()
    {
        if (_position == _chunk.Length && !_isLastChunk)
        {
            _chunkStart += _chunk.Length;
            _chunk = _decoder!.Next();
            _position = 0;
            _isLastChunk = _chunk.IsEmpty;
        }

        return _position < _chunk.Length;
    }

    internal readonly string? ScheduleError(long timestamp, in BatchRules rules) =>
        _schedule.IsPresent && rules.Schedule is { } schedule ? _schedule.Validate(timestamp, schedule) : null;

    private bool TryReadAcrossChunks()
    {
        if (!TryReadInt32(out int length))
            return false;
        long end = Consumed + length;
        if (!TrySkip(1) || !TryReadInt64(out long timestampDelta) || !TryReadInt32(out int offsetDelta)
            || !TrySkipField(end, out bool hasKey) || !TrySkipField(end, out _)
            || !TryReadInt32(out int headers) || headers < 0)
        {
            return false;
        }

        Span<byte> name = stackalloc byte[ScheduleHeaders.FieldBytes];
        Span<byte> value = stackalloc byte[ScheduleHeaders.FieldBytes];
        for (int i = 0; i < headers; i++)
        {
            if (!TryReadPrefix(end, name, out int named) || named < 0 || !TryReadPrefix(end, value, out int valued))
                return false;
            _schedule.Add(name[..named], value[..Math.Max(0, valued)]);
        }

        (TimestampDelta, OffsetDelta, HasKey) = (timestampDelta, offsetDelta, hasKey);
        return Consumed == end;
    }

    /// <summary>Copies as much of a field as fits, and skips the rest. The count is -1 for a null field.</summary>
    private bool TryReadPrefix(long recordEnd, scoped Span<byte> prefix, out int count)
    {
        bool isValid = TryReadInt32(out int length) && length >= -1 && length <= recordEnd - Consumed;
        count = Math.Min(length, prefix.Length);
        int copied = 0;
        while (isValid && copied < count && HasMore())
            prefix[copied++] = _chunk[_position++];
        return isValid && TrySkip(length - copied);
    }

    private bool TrySkipField(long recordEnd, out bool isPresent)
    {
        bool isValid = TryReadInt32(out int length) && length >= -1 && length <= recordEnd - Consumed;
        isPresent = length >= 0;
        return isValid && TrySkip(length);
    }

    private bool TrySkip(int count)
    {
        while (count > 0 && HasMore())
        {
            int skipped = Math.Min(count, _chunk.Length - _position);
            _position += skipped;
            count -= skipped;
        }

        return count <= 0;
    }

    private bool TryReadInt32(out int value)
    {
        long start = Consumed;
        bool isRead = TryReadInt64(out long wide);
        value = (int)wide;
        return isRead && value == wide && Consumed - start <= ZigZag.MaxInt32Bytes;
    }

    private bool TryReadInt64(out long value)
    {
        Span<byte> bytes = stackalloc byte[ZigZag.MaxInt64Bytes];
        int length = 0;
        while (length < bytes.Length && (length == 0 || bytes[length - 1] >= 0x80) && HasMore())
            bytes[length++] = _chunk[_position++];
        int position = 0;
        return ZigZag.TryRead(bytes[..length], ref position, out value);
    }
}
