using Broker.Server.Partitions.Reading;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Objects;

namespace Broker.Tiering.Reads;

/// <summary>One request to the store: a manifest page, an object's index, or a chunk of an object's blocks.</summary>
internal readonly record struct Download(DownloadKey Key, int Length)
{
    /// <summary>Set for a chunk.</summary>
    public ReadOnlyMemory<ObjectBlock> Blocks { get; private init; }

    /// <summary>A page, or the index of an object.</summary>
    public static Download OfMetadata(IRemoteLog log, RemoteEntry entry) =>
        new(new DownloadKey(log, entry, -1), entry.IsPage ? entry.Length : (int)(entry.Length - entry.Bytes));

    /// <summary>The blocks that begin in the same aligned range of <paramref name="chunkBytes"/> as a block.</summary>
    public static Download OfChunk(IRemoteLog log, RemoteEntry entry, ObjectIndex index, int block, int chunkBytes)
    {
        ReadOnlySpan<ObjectBlock> all = index.Blocks.AsSpan();
        (int chunk, int first, int last) = (all[block].Position / chunkBytes, block, block);
        while (first > 0 && all[first - 1].Position / chunkBytes == chunk)
            first--;
        while (last + 1 < all.Length && all[last + 1].Position / chunkBytes == chunk)
            last++;
        int position = all[first].Position;
        return new Download(new DownloadKey(log, entry, position), all[last].Position + all[last].Length - position)
        {
            Blocks = index.Blocks.AsMemory()[first..(last + 1)],
        };
    }
}

/// <param name="Position">Where a chunk begins in its object, or -1 for a page or an index.</param>
internal readonly record struct DownloadKey(IRemoteLog Log, RemoteEntry Entry, int Position);

/// <summary>A downloaded and verified value, or else the fault or the download in flight.</summary>
internal readonly record struct Downloaded(object? Value, RemoteOutcome Outcome);
