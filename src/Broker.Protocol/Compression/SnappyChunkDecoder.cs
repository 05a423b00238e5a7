using System.Buffers.Binary;
using Snappier;

namespace Broker.Protocol.Compression;

/// <summary>Decodes both forms of <see cref="SnappyFraming"/>, one block at a time.</summary>
internal sealed class SnappyChunkDecoder(ReadOnlyMemory<byte> source, int maxBytes, int maxBlockBytes)
    : ChunkDecoder(maxBytes)
{
    /// <summary>The densest snappy element encodes 64 bytes in three.</summary>
    private const long MaxRatio = 22;

    private readonly bool _isFramed = source.Span.StartsWith(SnappyFraming.JavaMagic);
    private ReadOnlyMemory<byte> _input = source;
    private bool _isStarted;

    protected override ReadOnlySpan<byte> Decode()
    {
        if (_isFramed && !_isStarted)
            Take(ref _input, SnappyFraming.JavaHeaderSize);
        _isStarted = true;
        while (!_input.IsEmpty)
        {
            int size = _isFramed ? BinaryPrimitives.ReadInt32BigEndian(Take(ref _input, sizeof(int))) : _input.Length;
            ReadOnlySpan<byte> block = Take(ref _input, size);
            int length = Snappy.GetUncompressedLength(block);
            if (length < 0 || length > size * MaxRatio)
                throw new ProtocolException($"a snappy block of {size} bytes cannot decompress to {length} bytes");
            if (length > maxBlockBytes)
                throw LimitExceeded(maxBlockBytes);
            if (length == 0)
                continue;

            Span<byte> chunk = Buffer(length);
            return Snappy.Decompress(block, chunk) == length
                ? chunk
                : throw new ProtocolException("a snappy block is truncated");
        }

        return [];
    }
}
