using System.Buffers.Binary;
using K4os.Compression.LZ4;
using K4os.Hash.xxHash;

namespace Broker.Protocol.Compression;

/// <summary>Decodes the LZ4 frame format as Kafka uses it: one frame, independent blocks and no dictionary.</summary>
internal sealed class Lz4ChunkDecoder(ReadOnlyMemory<byte> source, int maxBytes) : ChunkDecoder(maxBytes)
{
    private const uint Magic = 0x184D2204;
    private const int Version1 = 0x40;
    private const int IndependentBlocks = 0x20;
    private const int BlockChecksums = 0x10;
    private const int ContentSize = 0x08;
    private const int ContentChecksum = 0x04;
    private const int ExtendedLength = 0x0F;
    private const long MaxRatio = 255;

    private ReadOnlyMemory<byte> _input = source;
    private int _flags;
    private int _maxBlockBytes;
    private long _contentSize;
    private XXH32? _contentHash;

    protected override ReadOnlySpan<byte> Decode()
    {
        if (_maxBlockBytes == 0)
            ReadHeader();
        while (ReadUInt32() is var prefix and not 0)
        {
            ReadOnlySpan<byte> chunk = ReadBlock((int)(prefix & int.MaxValue), isCompressed: prefix <= int.MaxValue);
            _contentHash?.Update(chunk);
            if (!chunk.IsEmpty)
                return chunk;
        }

        Require(_contentHash is null || _contentHash.Digest() == ReadUInt32(), "has a wrong content checksum");
        Require(_contentSize == 0 || _contentSize == DecodedBytes, "has a wrong content size");
        Require(_input.IsEmpty, "is followed by extra bytes");
        return [];
    }

    private void ReadHeader()
    {
        Require(ReadUInt32() == Magic, "has a wrong magic number");
        ReadOnlySpan<byte> descriptor = _input.Span;
        _flags = Take(ref _input, 1)[0];
        int blockSize = Take(ref _input, 1)[0];
        Require((_flags & IndependentBlocks) != 0, "has linked blocks; configure the producer for independent blocks");
        Require(
            (_flags & ~(IndependentBlocks | BlockChecksums | ContentSize | ContentChecksum)) == Version1
                && blockSize is 0x40 or 0x50 or 0x60 or 0x70,
            "has an unsupported descriptor");
        if ((_flags & ContentSize) != 0)
            _contentSize = BinaryPrimitives.ReadInt64LittleEndian(Take(ref _input, sizeof(long)));
        byte checksum = (byte)(XXH32.DigestOf(descriptor[..^_input.Length]) >> 8);
        Require(Take(ref _input, 1)[0] == checksum, "has a wrong header checksum");
        _maxBlockBytes = 1 << (8 + (2 * (blockSize >> 4)));
        _contentHash = (_flags & ContentChecksum) != 0 ? new XXH32() : null;
    }

    private ReadOnlySpan<byte> ReadBlock(int size, bool isCompressed)
    {
        Require(size > 0 && size <= _maxBlockBytes, "has a block with an invalid size");
        ReadOnlySpan<byte> block = Take(ref _input, size);
        Require((_flags & BlockChecksums) == 0 || XXH32.DigestOf(block) == ReadUInt32(), "has a wrong block checksum");
        if (!isCompressed)
            return block;

        Span<byte> chunk = Buffer((int)Math.Min(_maxBlockBytes, size * MaxRatio));
        int length = LZ4Codec.Decode(block, chunk);
        Require(length >= 0 && !HasZeroOffset(block), "has a corrupt block");
        return chunk[..length];
    }

    private uint ReadUInt32() => BinaryPrimitives.ReadUInt32LittleEndian(Take(ref _input, sizeof(uint)));

    /// <summary>
    /// The library accepts a match at offset 0, and then returns whatever its buffer held before. It has checked the
    /// lengths in the block.
    /// </summary>
    private static bool HasZeroOffset(ReadOnlySpan<byte> block)
    {
        for (int at = 0; at < block.Length;)
        {
            int token = block[at++];
            int literals = ReadLength(block, ref at, token >> 4);
            if ((at += literals) + 1 >= block.Length)
                break;
            if ((block[at++] | block[at++]) == 0)
                return true;
            ReadLength(block, ref at, token & ExtendedLength);
        }

        return false;
    }

    private static int ReadLength(ReadOnlySpan<byte> block, ref int at, int length)
    {
        for (bool hasMore = length == ExtendedLength; hasMore && at < block.Length; length += block[at++])
            hasMore = block[at] == byte.MaxValue;
        return length;
    }

    private static void Require(bool condition, string problem)
    {
        if (!condition)
            throw new ProtocolException("the lz4 frame " + problem);
    }
}
