using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Uploads;

/// <summary>Records that count as uploaded, but are not in the store.</summary>
/// <param name="Entry">The lost object or page. Null if a rebuilt manifest begins after the records.</param>
internal sealed record MissingRange(Offset First, Offset Next, RemoteEntry? Entry);

/// <summary>Confirms that the store holds a range of a partition, with one lookup per object. Thread-safe.</summary>
/// <param name="verifyOwner">Succeeds if the cluster still owns the store.</param>
internal sealed class UploadCheck(
    IObjectStore store, ManifestPages pages, Func<CancellationToken, Task<StoreResult>> verifyOwner)
{
    public const int EnoughObjects = 64;

    private const int ConcurrentLookups = 4;

    /// <summary>Returns the end of the confirmed records, and the missing ones that follow them, if any.</summary>
    /// <param name="isUseful">Whether it may stop at an offset, once it has looked up enough objects.</param>
    /// <exception cref="StoreException">The store failed, or belongs to another cluster.</exception>
    public async Task<(Offset Confirmed, MissingRange? Missing)> RunAsync(
        PartitionId id, RemoteManifest manifest, Offset from, Offset below, Func<Offset, bool> isUseful,
        CancellationToken cancellation)
    {
        if (manifest.Entries is [var first, ..] && from < first.First && from < manifest.Floor)
            return (from, new MissingRange(from, first.First, null));

        (Offset confirmed, int count) = (below, 0);
        RemoteEntry? lost = null, page = null;
        List<RemoteEntry> group = [];
        try
        {
            await foreach (RemoteEntry entry in pages.WalkAsync(
                id, manifest.Entries, each => each.Next > from && each.First < below, cancellation))
            {
                // A page is looked up before it is read, since the cache may still have a lost one.
                group.Add(entry);
                page = entry.IsPage ? entry : page;
                if (group.Count < ConcurrentLookups && !entry.IsPage)
                    continue;

                count += group.Count;
                lost = await FindLostAsync(id, group, cancellation);
                group.Clear();
                if (lost is not null)
                    break;
                if (count >= EnoughObjects && !entry.IsPage && isUseful(entry.Next))
                {
                    confirmed = entry.Next;
                    break;
                }
            }
        }
        catch (CorruptObjectException)
        {
            lost = page;
        }

        lost ??= await FindLostAsync(id, group, cancellation);
        (await verifyOwner(cancellation)).ThrowIfFailed();
        return lost is null
            ? (confirmed, null)
            : (Offset.Max(from, lost.First), new MissingRange(lost.First, lost.Next, lost));
    }

    private async Task<RemoteEntry?> FindLostAsync(
        PartitionId id, List<RemoteEntry> entries, CancellationToken cancellation)
    {
        Task<StoreResult<ObjectInfo>>[] lookups =
            [.. entries.Select(entry => store.HeadAsync(RemoteKeys.Of(id, entry), cancellation))];
        await Waiting.AllAsync(lookups);
        for (int i = 0; i < lookups.Length; i++)
        {
            StoreResult<ObjectInfo> found = await lookups[i];
            if (found.Status == StoreStatus.NotFound || found.OrThrow().Size != entries[i].Length)
                return entries[i];
        }

        return null;
    }
}
