using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Server.Partitions.Transactions;
using Broker.Storage;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Objects;

/// <summary>
/// Reads whole objects. Throws <see cref="StoreException"/> if one is missing or the store fails, and
/// <see cref="CorruptObjectException"/> if one differs from its manifest entry.
/// </summary>
internal static class RemoteObjects
{
    public static Task VerifyAsync(
        IObjectStore store, PartitionId id, RemoteEntry entry, CancellationToken cancellation) =>
        DownloadAsync(store, id, entry, cancellation);

    /// <summary>The verified bytes of an object or page.</summary>
    public static async Task<byte[]> ReadAsync(
        IObjectStore store, PartitionId id, RemoteEntry entry, CancellationToken cancellation)
    {
        if (!entry.IsPage)
            return (await DownloadAsync(store, id, entry, cancellation)).Bytes;

        string key = RemoteKeys.Of(id, entry);
        byte[] bytes = (await store.GetAsync(key, cancellation)).OrThrow();
        return ObjectTrailer.Open(key, bytes, entry.Checksum, _ => bytes);
    }

    /// <summary>Joins consecutive objects into one.</summary>
    public static async Task<SealedObject> MergeAsync(
        IObjectStore store, PartitionId id, IReadOnlyList<RemoteEntry> sources, int objectBytes,
        CancellationToken cancellation)
    {
        using var writer = new ObjectWriter((int)sources.Sum(source => source.Bytes), objectBytes);
        List<ObjectIndex> indexes = [];
        foreach (RemoteEntry source in sources)
        {
            (ObjectIndex index, byte[] bytes) = await DownloadAsync(store, id, source, cancellation);
            indexes.Add(index);
            foreach (RemoteEpoch epoch in index.Epochs)
                writer.BeginEpoch(epoch);
            foreach (ObjectBlock block in index.Blocks)
                writer.Append(bytes.AsSpan(block.Position, block.Length), block.First, block.MaxTimestamp);
        }

        return writer.Finish(indexes[^1] with
        {
            First = indexes[0].First,
            RetainedSince = indexes.Max(index => index.RetainedSince),
            Aborted = [.. AbortedLists.Join(indexes.SelectMany(index => index.Aborted))],
        });
    }

    /// <summary>Rebuilds a missing object from listed objects that cover its offsets, in offset order.</summary>
    public static async Task<SealedObject> ExtractAsync(
        IObjectStore store, PartitionId id, RemoteEntry missing, IReadOnlyList<RemoteEntry> sources, int objectBytes,
        CancellationToken cancellation)
    {
        using var writer = new ObjectWriter((int)missing.Bytes, objectBytes);
        List<AbortedTransaction> aborted = [];
        (Offset next, LogIndex lastIndex, Term lastTerm) = (missing.First, LogIndex.Zero, Term.Zero);
        foreach (RemoteEntry listed in sources)
        {
            (RemoteEntry source, _) = await DescribeAsync(store, id, listed, cancellation);
            (ObjectIndex index, byte[] bytes) = await DownloadAsync(store, id, source, cancellation);
            aborted.AddRange(index.Aborted.Where(each => each.First < missing.Next && each.Last >= missing.First));
            SharedBuffer frames = SharedBuffer.Wrap(bytes);
            for (int at = 0; at < source.Bytes;)
            {
                if (EntryFrame.TryRead(frames, at, (int)source.Bytes - at, out LogEntry frame) != FrameStatus.Ok)
                    throw new CorruptObjectException(RemoteKeys.Of(id, source), $"the frame at byte {at} is invalid");

                at += frame.Length;
                if (frame.NextOffset <= next || frame.Offset >= missing.Next)
                    continue;

                // An old frame can lack its timestamp.
                writer.BeginEpoch(new RemoteEpoch(frame.Term, frame.Offset));
                writer.Append(
                    frame.Frame.Span, frame.Offset, frame.MaxTimestamp > 0 ? frame.MaxTimestamp : missing.MaxTimestamp);
                (next, lastIndex, lastTerm) = (frame.NextOffset, frame.Index, frame.Term);
            }
        }

        return writer.Finish(new ObjectIndex
        {
            Partition = id,
            First = missing.First,
            Next = missing.Next,
            LastIndex = lastIndex,
            LastTerm = lastTerm,
            RetainedSince = missing.RetainedSince,
            Aborted = [.. AbortedLists.Join(aborted)],
        });
    }

    /// <summary>Completes an entry of which only the key's fields and the length are known.</summary>
    public static async Task<(RemoteEntry Entry, ObjectIndex Index)> DescribeAsync(
        IObjectStore store, PartitionId id, RemoteEntry listed, CancellationToken cancellation)
    {
        string key = RemoteKeys.Of(id, listed);
        int end = Math.Max(0, listed.Length - ObjectTrailer.Size);
        byte[] trailer = (await store.GetRangeAsync(key, end, ObjectTrailer.Size, cancellation)).OrThrow();
        (uint checksum, int length) = ObjectTrailer.Read(key, trailer);
        if (length < 0 || length > end)
            throw new CorruptObjectException(key, "its index is longer than the object");

        RemoteEntry entry = listed with { Bytes = end - length, Checksum = checksum };
        ObjectIndex index = await ObjectIndex.ReadAsync(store, id, entry, cancellation);
        return (entry with { MaxTimestamp = index.MaxTimestamp, RetainedSince = index.RetainedSince }, index);
    }

    public static async Task<(ObjectIndex Index, byte[] Bytes)> DownloadAsync(
        IObjectStore store, PartitionId id, RemoteEntry entry, CancellationToken cancellation)
    {
        string key = RemoteKeys.Of(id, entry);
        byte[] bytes = (await store.GetAsync(key, cancellation)).OrThrow();
        if (bytes.Length != entry.Length)
            throw new CorruptObjectException(key, $"it has {bytes.Length} bytes instead of {entry.Length}");

        ObjectIndex index = ObjectIndex.Read(id, entry, bytes.AsSpan((int)entry.Bytes));
        foreach (ObjectBlock block in index.Blocks)
        {
            if (!block.Matches(bytes.AsSpan(block.Position, block.Length)))
                throw new CorruptObjectException(key, $"the block at offset {block.First} fails its checksum");
        }

        return (index, bytes);
    }
}
