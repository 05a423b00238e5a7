using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Manifests;

/// <summary>Finds a partition's evicted records in the bucket, after every replica has lost the manifest.</summary>
internal static class ManifestRecovery
{
    private const int ConcurrentReads = 16;

    /// <summary>
    /// The contiguous objects that lead up to the local log and reach furthest back, in offset order. Empty if none
    /// holds the last evicted record.
    /// </summary>
    /// <param name="committed">The high watermark.</param>
    /// <param name="isInLog">Whether the local log has an object's last entry.</param>
    public static async Task<List<(RemoteEntry Entry, ObjectIndex Index)>> FindAsync(
        IObjectStore store, PartitionId id, Offset deletedBelow, Offset localStart, Offset committed,
        Func<ObjectIndex, bool> isInLog, CancellationToken cancellation)
    {
        List<(RemoteEntry Entry, DateTimeOffset Modified)> listed = [];
        foreach (ObjectInfo info in (await store.ListAllAsync(RemoteKeys.PrefixOf(id), cancellation)).OrThrow())
        {
            if (RemoteKeys.Parse(info.Key) is { IsPage: false } entry && info.Size <= int.MaxValue
                && entry.Next > deletedBelow && entry.First < localStart && entry.Next <= committed)
            {
                listed.Add((entry with { Length = (int)info.Size }, info.Modified));
            }
        }

        while (true)
        {
            try
            {
                List<(RemoteEntry Entry, ObjectIndex Index)> found =
                    await DescribeAsync(store, id, Chain(listed, deletedBelow, localStart), cancellation);
                if (found is not [.., var last] || last.Entry.Next <= localStart || isInLog(last.Index))
                    return found;

                // It ends in an abandoned history, so the local records at its offsets would be evicted for others.
                listed.RemoveAll(each => RemoteKeys.Of(id, each.Entry) == RemoteKeys.Of(id, last.Entry));
            }
            catch (CorruptObjectException corrupt)
            {
                if (listed.RemoveAll(each => RemoteKeys.Of(id, each.Entry) == corrupt.Key) == 0)
                    throw;
            }
        }
    }

    // Failed uploads and merges leave objects that overlap. Those of one lineage hold the same records. After a restore
    // or recovery, an older lineage can hold an abandoned history, so the one that was written last wins.
    private static List<RemoteEntry> Chain(
        List<(RemoteEntry Entry, DateTimeOffset Modified)> listed, Offset deletedBelow, Offset localStart)
    {
        Dictionary<ulong, long> ages = listed.GroupBy(each => each.Entry.Lineage)
            .ToDictionary(lineage => lineage.Key, lineage => -lineage.Max(each => each.Modified.UtcTicks));
        Dictionary<Offset, Link> byEnd = [];
        foreach (RemoteEntry entry in listed.Select(each => each.Entry))
        {
            Link? previous = byEnd.GetValueOrDefault(entry.First);
            var link = new Link(
                entry, previous, previous?.Start ?? Offset.Max(entry.First, deletedBelow), ages[entry.Lineage],
                (previous?.Count ?? 0) + 1);
            if (!byEnd.TryGetValue(entry.Next, out Link? other)
                || (link.Age, link.Start, link.Count).CompareTo((other.Age, other.Start, other.Count)) < 0)
            {
                byEnd[entry.Next] = link;
            }
        }

        List<RemoteEntry> chain = [];
        Link? last = byEnd.Values.Where(link => link.Entry.Next >= localStart)
            .MinBy(link => (link.Age, link.Start, link.Entry.Next));
        for (; last is not null; last = last.Previous)
            chain.Add(last.Entry);
        chain.Reverse();
        return chain;
    }

    private static async Task<List<(RemoteEntry, ObjectIndex)>> DescribeAsync(
        IObjectStore store, PartitionId id, List<RemoteEntry> chain, CancellationToken cancellation)
    {
        List<(RemoteEntry, ObjectIndex)> described = [];
        foreach (RemoteEntry[] group in chain.Chunk(ConcurrentReads))
        {
            Task<(RemoteEntry, ObjectIndex)>[] reads =
                [.. group.Select(entry => RemoteObjects.DescribeAsync(store, id, entry, cancellation))];
            await Waiting.AllAsync(reads);
            foreach (Task<(RemoteEntry, ObjectIndex)> read in reads)
            {
                (RemoteEntry entry, ObjectIndex index) = await read;
                described.Add((entry, index with { Blocks = [], Aborted = [] }));
            }
        }

        return described;
    }

    private sealed class Link(RemoteEntry entry, Link? previous, Offset start, long age, int count)
    {
        public RemoteEntry Entry => entry;

        public Link? Previous => previous;

        public Offset Start => start;

        public long Age => age;

        public int Count => count;
    }
}
