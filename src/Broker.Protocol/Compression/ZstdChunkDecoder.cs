using System.Buffers;
using System.Numerics;
using ZstdSharp;
using ZstdSharp.Unsafe;

namespace Broker.Protocol.Compression;

/// <summary>Decodes zstd frames (RFC 8878) with a bounded window.</summary>
internal sealed class ZstdChunkDecoder(ReadOnlyMemory<byte> source, int maxBytes) : ChunkDecoder(maxBytes)
{
    private const int MinWindowLog = 10;
    private const int DefaultMaxWindowLog = 27;
    private const int SingleSegment = 0x20;

    private readonly Decompressor _zstd = new();
    private ReadOnlyMemory<byte> _input = source;
    private bool _isDone;

    public static ZstdChunkDecoder Create(ReadOnlyMemory<byte> source, int maxBytes, int maxBufferBytes)
    {
        // A window takes memory only as it fills, so it is enough to limit either the window or the output.
        int maxWindowLog = Math.Min(BitOperations.Log2((uint)maxBufferBytes), DefaultMaxWindowLog);
        bool hasSmallWindow = source.Span is [0x28, 0xB5, 0x2F, 0xFD, var flags, var window, ..]
            && (flags & SingleSegment) == 0 && MinWindowLog + (window >> 3) < maxWindowLog;
        if (maxBytes <= maxBufferBytes || !hasSmallWindow)
            return new ZstdChunkDecoder(source, Math.Min(maxBytes, maxBufferBytes));

        var decoder = new ZstdChunkDecoder(source, maxBytes);
        decoder._zstd.SetParameter(ZSTD_dParameter.ZSTD_d_windowLogMax, maxWindowLog);
        return decoder;
    }

    public override void Dispose()
    {
        _zstd.Dispose();
        base.Dispose();
    }

    protected override ReadOnlySpan<byte> Decode()
    {
        Span<byte> chunk = Buffer(ChunkSize);
        while (!_isDone)
        {
            OperationStatus status = _zstd.UnwrapStream(_input.Span, chunk, out int consumed, out int written);
            _input = _input[consumed..];
            _isDone = status == OperationStatus.Done && _input.IsEmpty;
            if (status == OperationStatus.InvalidData || (!_isDone && consumed + written == 0))
                throw new ProtocolException("the zstd stream is corrupt or truncated");
            if (written > 0)
                return chunk[..written];
        }

        return [];
    }
}
