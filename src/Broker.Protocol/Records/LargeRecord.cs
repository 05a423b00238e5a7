using System.IO.Compression;
using System.Numerics;
using System.Text;
using Broker.Model;
using Broker.Protocol.Compression;
using ZstdSharp;
using ZstdSharp.Unsafe;
using Header = System.Collections.Generic.KeyValuePair<string, byte[]?>;

namespace Broker.Protocol.Records;

/// <summary>
/// One record of a batch that is copied as a stream, so that memory does not grow with its decompressed size. Each
/// operation decompresses the batch again, and can take seconds. Thread-safe.
/// </summary>
internal sealed class LargeRecord
{
    private const int MaxKeyBytes = 1 << 20;
    private const int MaxHeaderFieldBytes = 4 << 10;
    private const int MaxHeaders = 128;
    private const int MaxZstdWindowLog = 24;

    private readonly ReadOnlyMemory<byte> _batch;
    private readonly int _index;
    private readonly int _maxBufferBytes;

    /// <summary>Reads the key and the headers.</summary>
    /// <param name="batch">Exactly one record batch, which must not change while this object is used.</param>
    /// <param name="index">The number of records before this one in the batch.</param>
    /// <param name="maxBufferBytes">The largest snappy block or zstd window to hold in memory.</param>
    /// <exception cref="ProtocolException">The record is missing or malformed, or the stream is unreadable.</exception>
    public LargeRecord(ReadOnlyMemory<byte> batch, int index, int maxBufferBytes)
    {
        (_batch, _index, _maxBufferBytes) = (batch, index, maxBufferBytes);
        using var input = new RecordStream(batch, maxBufferBytes);
        Length = input.Seek(index);
        Key = input.ReadField(MaxKeyBytes);
        input.Copy(input.ReadLength(), null);
        Queue<Header> headers = [];
        for (int left = input.ReadLength(); left > 0; left--)
        {
            string name = Encoding.UTF8.GetString(input.ReadField(MaxHeaderFieldBytes) ?? []);
            headers.Enqueue(new(name, input.ReadField(MaxHeaderFieldBytes)));
            if (headers.Count > MaxHeaders)
                headers.Dequeue();
        }

        Headers = [.. headers];
    }

    /// <summary>The decompressed size in bytes.</summary>
    public int Length { get; }

    /// <summary>Null if it has none, or one of more than 1 MiB.</summary>
    public byte[]? Key { get; }

    /// <summary>The last 128 headers. Of more than 4 KiB, a name is empty and a value is null.</summary>
    public IReadOnlyList<Header> Headers { get; }

    /// <summary>Builds a compressed batch of this record alone, without a producer. Null if it does not fit.</summary>
    /// <param name="timestamp">Unix milliseconds.</param>
    /// <param name="rename">Returns the new name of a header, or null to remove the header.</param>
    /// <param name="added">The headers to append.</param>
    /// <param name="maxBytes">The largest batch to return.</param>
    public byte[]? ToBatch(long timestamp, Func<string, string?> rename, IReadOnlyList<Header> added, int maxBytes)
    {
        var counter = new RecordSink(Stream.Null, static () => false);
        int headers = CopyTo(counter, rename, added, 0);
        long length = counter.Written - ZigZag.SizeOf(0) + ZigZag.SizeOf(headers);

        // Every client reads gzip, and zstd finds more distant repetitions.
        foreach (CompressionType codec in (CompressionType[])[CompressionType.Gzip, CompressionType.Zstd])
        {
            using var batch = new MemoryStream();
            batch.Write(new byte[RecordBatchLayout.HeaderSize]);
            using (Stream compressor = Compress(codec, batch))
            {
                var output = new RecordSink(compressor, () => batch.Length > maxBytes);
                output.WriteNumber(length);
                CopyTo(output, rename, added, headers);
            }

            if (batch.Length > maxBytes)
                continue;
            byte[] bytes = batch.ToArray();
            RecordBatchBuilder.WriteHeader(bytes, RecordBatchAttributes.Of(codec), 1, timestamp, timestamp);
            RecordBatchBuilder.Restamp(bytes, ProducerId.None, -1, -1);
            return bytes;
        }

        return null;
    }

    private Stream Compress(CompressionType codec, Stream target)
    {
        if (codec == CompressionType.Gzip)
            return new GZipStream(target, CompressionLevel.Optimal, leaveOpen: true);

        // A broker that checks the batch has half of this buffer, and needs a window below that.
        var zstd = new CompressionStream(target, leaveOpen: true);
        int windowLog = Math.Clamp(BitOperations.Log2((uint)_maxBufferBytes) - 2, 10, MaxZstdWindowLog);
        zstd.SetParameter(ZSTD_cParameter.ZSTD_c_windowLog, windowLog);
        return zstd;
    }

    /// <summary>Writes the record without its length, and returns its number of headers.</summary>
    /// <param name="headers">That number, which precedes the headers.</param>
    private int CopyTo(RecordSink output, Func<string, string?> rename, IReadOnlyList<Header> added, int headers)
    {
        using var input = new RecordStream(_batch, _maxBufferBytes);
        input.Seek(_index);

        // The attributes, the timestamp delta and the offset delta.
        output.Write([0, 0, 0]);
        CopyField(input.ReadLength(), output);
        CopyField(input.ReadLength(), output);
        output.WriteNumber(headers);
        int kept = 0;
        for (int left = input.ReadLength(); left > 0; left--)
        {
            bool keeps = CopyName(input.ReadLength());
            CopyField(input.ReadLength(), keeps ? output : null);
            kept += keeps ? 1 : 0;
        }

        foreach ((string name, byte[]? value) in added)
        {
            output.WriteField(Encoding.UTF8.GetBytes(name));
            output.WriteField(value);
        }

        return kept + added.Count;

        void CopyField(int length, RecordSink? to)
        {
            to?.WriteNumber(length);
            input.Copy(length, to);
        }

        bool CopyName(int length)
        {
            if (length > MaxHeaderFieldBytes)
            {
                CopyField(length, output);
                return true;
            }

            if (rename(Encoding.UTF8.GetString(input.Read(length))) is not { } name)
                return false;
            output.WriteField(Encoding.UTF8.GetBytes(name));
            return true;
        }
    }

    /// <param name="isFull">Once it is true, the rest is not written.</param>
    private sealed class RecordSink(Stream target, Func<bool> isFull)
    {
        public long Written { get; private set; }

        public void Write(ReadOnlySpan<byte> bytes)
        {
            Written += bytes.Length;
            if (!isFull())
                target.Write(bytes);
        }

        public void WriteNumber(long number)
        {
            Span<byte> bytes = stackalloc byte[ZigZag.MaxInt64Bytes];
            Write(bytes[..ZigZag.Write(bytes, number)]);
        }

        public void WriteField(byte[]? bytes)
        {
            WriteNumber(bytes?.Length ?? -1);
            Write(bytes);
        }
    }

    /// <summary>The decompressed records of a batch.</summary>
    private sealed class RecordStream : IDisposable
    {
        private const int PieceBytes = 64 << 10;

        private readonly ChunkDecoder? _decoder;
        private byte[] _buffer = [];
        private ReadOnlyMemory<byte> _chunk;

        public RecordStream(ReadOnlyMemory<byte> batch, int maxBufferBytes)
        {
            CompressionType codec = RecordBatchHeader.Read(batch.Span).Attributes.Compression;
            ReadOnlyMemory<byte> records = batch[RecordBatchLayout.HeaderSize..];
            if (codec == CompressionType.None)
                _chunk = records;
            else
                _decoder = ChunkDecoder.Create(codec, records, int.MaxValue, maxBufferBytes);
        }

        /// <summary>Moves to the key of a record, and returns the record's length.</summary>
        public int Seek(int index)
        {
            for (int i = 0; i < index; i++)
                Copy(ReadLength(), null);
            int length = ReadLength();
            Take(1);
            ReadNumber();
            ReadNumber();
            return length;
        }

        public int ReadLength() =>
            ReadNumber() is >= -1 and <= int.MaxValue and var length ? (int)length : throw Malformed();

        /// <summary>Null for a null field, and for a longer one, which it skips.</summary>
        public byte[]? ReadField(int maxBytes)
        {
            int length = ReadLength();
            if (length >= 0 && length <= maxBytes)
                return Read(length);
            Copy(length, null);
            return null;
        }

        public byte[] Read(int length)
        {
            byte[] bytes = new byte[Math.Max(0, length)];
            for (int at = 0; at < length;)
            {
                ReadOnlySpan<byte> piece = Take(length - at);
                piece.CopyTo(bytes.AsSpan(at));
                at += piece.Length;
            }

            return bytes;
        }

        public void Copy(int length, RecordSink? output)
        {
            while (length > 0)
            {
                ReadOnlySpan<byte> piece = Take(Math.Min(length, PieceBytes));
                output?.Write(piece);
                length -= piece.Length;
            }
        }

        public void Dispose() => _decoder?.Dispose();

        private static ProtocolException Malformed() => new("a record of the batch is malformed");

        private long ReadNumber()
        {
            Span<byte> bytes = stackalloc byte[ZigZag.MaxInt64Bytes];
            int length = 0, position = 0;
            while (length < bytes.Length && (length == 0 || bytes[length - 1] >= 0x80))
                bytes[length++] = Take(1)[0];
            return ZigZag.TryRead(bytes[..length], ref position, out long value) ? value : throw Malformed();
        }

        /// <summary>At least one byte, valid until the next call.</summary>
        private ReadOnlySpan<byte> Take(int maxBytes)
        {
            if (_chunk.IsEmpty)
            {
                ReadOnlySpan<byte> next = _decoder is null ? [] : _decoder.Next();
                if (next.IsEmpty)
                    throw Malformed();
                if (_buffer.Length < next.Length)
                    _buffer = new byte[next.Length];
                next.CopyTo(_buffer);
                _chunk = _buffer.AsMemory(0, next.Length);
            }

            ReadOnlySpan<byte> taken = _chunk.Span[..Math.Min(maxBytes, _chunk.Length)];
            _chunk = _chunk[taken.Length..];
            return taken;
        }
    }
}
