using System.Buffers;

namespace Broker.Protocol.Compression;

/// <summary>
/// Decompresses a batch's records one chunk at a time into a reused buffer. Stricter than <see cref="Codec"/>: it
/// rejects the streams that Kafka rejects, because consumers cannot read them.
/// </summary>
internal abstract class ChunkDecoder(int maxBytes) : IDisposable
{
    protected const int ChunkSize = 64 * 1024;

    private byte[] _buffer = [];

    /// <summary>Whether decoding failed because of a size limit rather than corrupt input.</summary>
    public bool ExceededLimit { get; private set; }

    protected long DecodedBytes { get; private set; }

    /// <summary>
    /// Creates a decoder that returns at most <paramref name="maxBytes"/> in total and keeps at most
    /// <paramref name="maxBufferBytes"/> of a snappy block or a zstd window in memory.
    /// </summary>
    public static ChunkDecoder Create(
        CompressionType type, ReadOnlyMemory<byte> source, int maxBytes, int maxBufferBytes) => type switch
        {
            CompressionType.Gzip => new GzipChunkDecoder(source, maxBytes),
            CompressionType.Snappy => new SnappyChunkDecoder(source, maxBytes, Math.Min(maxBytes, maxBufferBytes)),
            CompressionType.Lz4 => new Lz4ChunkDecoder(source, maxBytes),
            CompressionType.Zstd => ZstdChunkDecoder.Create(source, maxBytes, maxBufferBytes),
            _ => throw new ProtocolException($"unknown compression codec {(byte)type}"),
        };

    /// <summary>Returns the next chunk, valid until the next call. Empty at the end of the stream.</summary>
    /// <exception cref="ProtocolException">The stream is corrupt or exceeds a limit.</exception>
    public ReadOnlySpan<byte> Next()
    {
        try
        {
            ReadOnlySpan<byte> chunk = Decode();
            DecodedBytes += chunk.Length;
            return DecodedBytes <= maxBytes ? chunk : throw LimitExceeded(maxBytes);
        }
        catch (Exception e) when (e is not (ProtocolException or OutOfMemoryException))
        {
            // Each library reports corrupt input with exception types of its own.
            throw new ProtocolException($"the records cannot be decompressed: {e.Message}", e);
        }
    }

    public virtual void Dispose() => ReturnBuffer();

    protected abstract ReadOnlySpan<byte> Decode();

    protected Span<byte> Buffer(int length)
    {
        if (_buffer.Length < length)
        {
            ReturnBuffer();
            _buffer = ArrayPool<byte>.Shared.Rent(length);
        }

        return _buffer.AsSpan(0, length);
    }

    protected ProtocolException LimitExceeded(int limit)
    {
        ExceededLimit = true;
        return new ProtocolException($"the records decompress to more than {limit} bytes; send smaller batches");
    }

    /// <summary>Removes <paramref name="count"/> bytes from the start of the input and returns them.</summary>
    protected static ReadOnlySpan<byte> Take(scoped ref ReadOnlyMemory<byte> input, int count)
    {
        if ((uint)count > (uint)input.Length)
            throw new ProtocolException("the compressed records are truncated");
        ReadOnlySpan<byte> taken = input.Span[..count];
        input = input[count..];
        return taken;
    }

    private void ReturnBuffer()
    {
        if (_buffer.Length > 0)
            PooledArrays.Return(_buffer);
        _buffer = [];
    }
}
