using System.IO.Compression;

namespace Broker.Protocol.Compression;

/// <summary>Decodes gzip and requires the trailer.</summary>
internal sealed class GzipChunkDecoder(ReadOnlyMemory<byte> source, int maxBytes) : ChunkDecoder(maxBytes)
{
    private readonly GZipStream _gzip = new(new PaddedInput(source), CompressionMode.Decompress);

    public override void Dispose()
    {
        _gzip.Dispose();
        base.Dispose();
    }

    protected override ReadOnlySpan<byte> Decode()
    {
        Span<byte> chunk = Buffer(ChunkSize);
        return chunk[.._gzip.Read(chunk)];
    }

    /// <summary>
    /// GZipStream treats truncated input as a normal end. This stream appends a byte that cannot start a gzip member:
    /// after a complete member GZipStream stops at that byte, and in an incomplete one it reads past it.
    /// </summary>
    private sealed class PaddedInput(ReadOnlyMemory<byte> input) : Stream
    {
        private ReadOnlyMemory<byte> _input = input;
        private bool _isPadded;

        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override int Read(byte[] buffer, int offset, int count)
        {
            if (_isPadded)
                throw new ProtocolException("the gzip stream is truncated");
            int length = Math.Min(count, _input.Length);
            Take(ref _input, length).CopyTo(buffer.AsSpan(offset));
            _isPadded = length < count;
            if (_isPadded)
                buffer[offset + length++] = byte.MaxValue;
            return length;
        }

        public override void Flush()
        {
        }

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
