using System.Collections;

namespace Broker.Chaos.Histories.Storage;

/// <summary>
/// The operations of a history, decoded on demand from what an <see cref="OperationBuffer"/> wrote. Reading in order,
/// or near the last read, is fast. Thread-safe.
/// </summary>
internal sealed class OperationList(OperationList.StoredBlock[] stored, OperationKind[] kinds, int count)
    : IReadOnlyList<Operation>
{
    public const int BlockLength = 512;

    private readonly Block?[] _cache = new Block?[64];

    /// <summary>A scan bypasses the cache, where its blocks would survive garbage collections for nothing.</summary>
    private Block? _scanned;

    public int Count => count;

    public int Length => count;

    public bool IsEmpty => count == 0;

    /// <summary>Describes the first operation whose index was not its position; null if there is none.</summary>
    public string? Disorder { get; init; }

    /// <summary>By their ids.</summary>
    public IReadOnlyList<OperationKind> Kinds => kinds;

    public Operation this[int index] => Decode(BlockOf(index), index);

    public static ulong BitOf(OperationKind kind) => 1UL << (kind.Id % 64);

    /// <summary>The operations whose kind matches, in order. Blocks without any are not read.</summary>
    /// <param name="first">The index to start at.</param>
    public IEnumerable<Operation> OfKind(Func<OperationKind, bool> filter, int first = 0)
    {
        bool[] matches = [.. kinds.Select(filter)];
        ulong wanted = kinds.Where(kind => matches[kind.Id]).Aggregate(0UL, (bits, kind) => bits | BitOf(kind));
        for (int number = first / BlockLength; number < stored.Length; number++)
        {
            if ((stored[number].Kinds & wanted) == 0)
                continue;

            Block block = _scanned = Load(number);
            for (int row = Math.Max(0, first - (number * BlockLength)); row < block.Rows.Length; row++)
            {
                if (matches[block.Rows[row].Kind])
                    yield return Decode(block, (number * BlockLength) + row);
            }
        }
    }

    public IEnumerator<Operation> GetEnumerator() => OfKind(_ => true).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>An operation's value, for <see cref="ValueCodec"/>.</summary>
    public ReadOnlySpan<byte> EncodedValue(int index)
    {
        Block block = BlockOf(index);
        Row row = block.Rows[index % BlockLength];
        ReadOnlySpan<byte> rest = block.Bytes.AsSpan(row.Rest);
        if (kinds[row.Kind].HasAll(Contents.Error))
            rest.ReadText();
        return rest;
    }

    private Operation Decode(Block block, int index)
    {
        Row row = block.Rows[index % BlockLength];
        OperationKind kind = kinds[row.Kind];
        ReadOnlySpan<byte> rest = block.Bytes.AsSpan(row.Rest);
        string? error = kind.HasAll(Contents.Error) ? rest.ReadText() : null;
        return new Operation(this, index, row.Time, row.Process, kind, error);
    }

    private Block BlockOf(int index)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)count, nameof(index));
        int number = index / BlockLength;
        ref Block? slot = ref _cache[number % _cache.Length];
        return _scanned is { } scanned && scanned.Number == number ? scanned
            : slot is { } cached && cached.Number == number ? cached
            : slot = Load(number);
    }

    private Block Load(int number)
    {
        byte[] bytes = stored[number].Read();
        Row[] rows = GC.AllocateUninitializedArray<Row>(Math.Min(BlockLength, count - (number * BlockLength)));
        ReadOnlySpan<byte> left = bytes;
        long time = 0;
        for (int row = 0; row < rows.Length; row++)
        {
            int kind = left.ReadInt();
            time += left.ReadLong();
            int process = left.ReadInt();
            int length = left.ReadInt();
            rows[row] = new Row(time, process, kind, bytes.Length - left.Length);
            left = left[length..];
        }

        return new Block(number, bytes, rows);
    }

    /// <param name="Kinds">The <see cref="BitOf"/> each kind that occurs in the block.</param>
    internal readonly record struct StoredBlock(Func<byte[]> Read, ulong Kinds);

    /// <param name="Rest">The position of the operation's error and value.</param>
    private readonly record struct Row(long Time, int Process, int Kind, int Rest);

    private sealed record Block(int Number, byte[] Bytes, Row[] Rows);
}
