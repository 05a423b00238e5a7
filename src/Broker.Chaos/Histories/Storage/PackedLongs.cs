using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Broker.Chaos.Histories.Storage;

/// <summary>
/// An array of numbers that grows as needed. Each is stored as its distance from a neighbour, in as few bytes as its
/// chunk needs: usually two for offsets, values and operation indexes. A chunk that was never set takes no space.
/// </summary>
/// <param name="missing">The value of elements that were never set.</param>
internal sealed class PackedLongs(long missing = -1)
{
    private const int ChunkShift = 9;
    private const int ChunkLength = 1 << ChunkShift;
    private const int FirstCapacity = 32;

    private Chunk[] _chunks = [];

    public long this[int index]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => index >> ChunkShift < _chunks.Length
            ? Get(_chunks[index >> ChunkShift], index & (ChunkLength - 1))
            : missing;
        set
        {
            int number = index >> ChunkShift;
            if (number >= _chunks.Length)
                Array.Resize(ref _chunks, Math.Max(number + 1, 2 * _chunks.Length));

            ref Chunk chunk = ref _chunks[number];
            int at = index & (ChunkLength - 1);
            if (chunk.Capacity == 0)
                chunk = new Chunk(number == 0 ? FirstCapacity : ChunkLength, width: 1, origin: value);

            ulong code = Encode(chunk, value);
            if (value != missing && (code == 0 || code > chunk.Mask))
            {
                chunk = Copy(chunk, chunk.Capacity, 2 * chunk.Width);
                this[index] = value;
                return;
            }

            while (at >= chunk.Capacity)
                chunk = Copy(chunk, 2 * chunk.Capacity, chunk.Width);
            chunk.Put(at, code);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private long Get(in Chunk chunk, int at)
    {
        ulong code = at < chunk.Capacity ? chunk.CodeAt(at) : 0;
        return code == 0 || chunk.Width == sizeof(long)
            ? (long)code ^ missing
            : chunk.Origin + Varints.FromZigZag(code - 1);
    }

    /// <summary>Code 0 stands for the missing value, so a new chunk needs no filling.</summary>
    private ulong Encode(in Chunk chunk, long value) =>
        chunk.Width == sizeof(long) || value == missing
            ? (ulong)(value ^ missing)
            : Varints.ToZigZag(value - chunk.Origin) + 1;

    private Chunk Copy(Chunk chunk, int capacity, int width)
    {
        Chunk copy = new(capacity, width, chunk.Origin);
        for (int at = chunk.Capacity - 1; at >= 0; at--)
            copy.Put(at, Encode(copy, Get(chunk, at)));
        return copy;
    }

    /// <summary>Padded, so that a code of any width can be accessed as eight bytes.</summary>
    private readonly struct Chunk(int capacity, int width, long origin)
    {
        private readonly byte[] _bytes = new byte[(capacity * width) + sizeof(long)];

        public int Capacity { get; } = capacity;

        public int Width { get; } = width;

        public long Origin { get; } = origin;

        public ulong Mask => ulong.MaxValue >> (64 - (8 * Width));

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public ulong CodeAt(int at) => BinaryPrimitives.ReadUInt64LittleEndian(_bytes.AsSpan(at * Width)) & Mask;

        public void Put(int at, ulong code)
        {
            Span<byte> bytes = _bytes.AsSpan(at * Width);
            BinaryPrimitives.WriteUInt64LittleEndian(
                bytes, (BinaryPrimitives.ReadUInt64LittleEndian(bytes) & ~Mask) | code);
        }
    }
}
