using System.Collections.Immutable;
using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Server.Partitions.Transactions;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Objects;

/// <summary>Whole frames of an object, which can be downloaded and verified by themselves.</summary>
/// <param name="Next">Where the next block begins, or the object ends.</param>
/// <param name="Checksum">The CRC-32C of its bytes.</param>
internal readonly record struct ObjectBlock(
    Offset First, Offset Next, int Position, int Length, long MaxTimestamp, uint Checksum)
{
    public bool Matches(ReadOnlySpan<byte> bytes) => bytes.Length == Length && Crc32C.Compute(bytes) == Checksum;
}

/// <summary>
/// Describes an object completely, so that a lost manifest can be rebuilt. An object is the log's data frames,
/// unchanged, then this index, then an <see cref="ObjectTrailer"/>.
/// </summary>
internal sealed record ObjectIndex
{
    public required PartitionId Partition { get; init; }

    public required Offset First { get; init; }

    public required Offset Next { get; init; }

    /// <summary>The log entry that ends at <see cref="Next"/>.</summary>
    public LogIndex LastIndex { get; init; }

    /// <inheritdoc cref="LastIndex"/>
    public Term LastTerm { get; init; }

    /// <inheritdoc cref="RemoteEntry.RetainedSince"/>
    public long RetainedSince { get; init; }

    public ImmutableArray<ObjectBlock> Blocks { get; init; } = [];

    public ImmutableArray<RemoteEpoch> Epochs { get; init; } = [];

    /// <summary>All aborted transactions that overlap the object, in the order of their markers.</summary>
    public ImmutableArray<AbortedTransaction> Aborted { get; init; } = [];

    public long MaxTimestamp => Blocks.IsEmpty ? -1 : Blocks.Max(block => block.MaxTimestamp);

    /// <exception cref="StoreException">The object is missing, or the store failed.</exception>
    /// <exception cref="CorruptObjectException">It is not the object that the entry lists.</exception>
    public static async Task<ObjectIndex> ReadAsync(
        IObjectStore store, PartitionId id, RemoteEntry entry, CancellationToken cancellation)
    {
        StoreResult<byte[]> read = await store.GetRangeAsync(
            RemoteKeys.Of(id, entry), entry.Bytes, entry.Length - (int)entry.Bytes, cancellation);
        return Read(id, entry, read.OrThrow());
    }

    /// <param name="bytes">The object from position <see cref="RemoteEntry.Bytes"/> to its end.</param>
    /// <exception cref="CorruptObjectException">It is not the object that the entry lists.</exception>
    public static ObjectIndex Read(PartitionId id, RemoteEntry entry, ReadOnlySpan<byte> bytes)
    {
        string key = RemoteKeys.Of(id, entry);
        ObjectIndex index = ObjectTrailer.Open(key, bytes, entry.Checksum, Parse);
        return (index.Partition, index.First, index.Next) == (id, entry.First, entry.Next)
            ? index
            : throw new CorruptObjectException(key, $"it holds {index.Partition} from offset {index.First}");
    }

    /// <summary>The first block that ends after an offset; the number of blocks if there is none.</summary>
    public int BlockOf(Offset offset)
    {
        (int low, int high) = (0, Blocks.Length);
        while (low < high)
        {
            int middle = low + ((high - low) / 2);
            if (Blocks[middle].Next <= offset)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    /// <summary>Includes the trailer.</summary>
    public byte[] ToBytes(out uint checksum) => ObjectTrailer.Seal(Write, out checksum);

    private static ObjectIndex Parse(BinaryReader from)
    {
        Span<byte> topic = stackalloc byte[16];
        from.BaseStream.ReadExactly(topic);
        return new ObjectIndex
        {
            Partition = new PartitionId(new TopicId(new Guid(topic)), from.ReadInt32()),
            First = new Offset(from.ReadInt64()),
            Next = new Offset(from.ReadInt64()),
            LastIndex = new LogIndex(from.ReadInt64()),
            LastTerm = new Term(from.ReadInt32()),
            RetainedSince = from.ReadInt64(),
            Blocks = Repeat(from, () => new ObjectBlock(
                new Offset(from.ReadInt64()), new Offset(from.ReadInt64()), from.ReadInt32(), from.ReadInt32(),
                from.ReadInt64(), from.ReadUInt32())),
            Epochs = RemoteEpoch.ReadAll(from),
            Aborted = Repeat(from, () => new AbortedTransaction(
                new ProducerId(from.ReadInt64()), new Offset(from.ReadInt64()), new Offset(from.ReadInt64()),
                new Offset(from.ReadInt64()))),
        };
    }

    private static ImmutableArray<T> Repeat<T>(BinaryReader from, Func<T> read)
    {
        ImmutableArray<T>.Builder items = ImmutableArray.CreateBuilder<T>();
        for (int left = from.ReadInt32(); left > 0; left--)
            items.Add(read());
        return items.DrainToImmutable();
    }

    private void Write(BinaryWriter into)
    {
        into.Write(Partition.Topic.Value.ToByteArray());
        into.Write(Partition.Index);
        into.Write(First.Value);
        into.Write(Next.Value);
        into.Write(LastIndex.Value);
        into.Write(LastTerm.Value);
        into.Write(RetainedSince);
        into.Write(Blocks.Length);
        foreach (ObjectBlock block in Blocks)
        {
            into.Write(block.First.Value);
            into.Write(block.Next.Value);
            into.Write(block.Position);
            into.Write(block.Length);
            into.Write(block.MaxTimestamp);
            into.Write(block.Checksum);
        }

        RemoteEpoch.WriteAll(into, Epochs);
        into.Write(Aborted.Length);
        foreach (AbortedTransaction aborted in Aborted)
        {
            into.Write(aborted.Producer.Value);
            into.Write(aborted.First.Value);
            into.Write(aborted.Last.Value);
            into.Write(aborted.LastStable.Value);
        }
    }
}
