using Broker.Model;
using Broker.Replication;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Retaining;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Uploads;

/// <summary>Deletes the objects that nothing refers to. Throws if the store fails. Thread-safe.</summary>
internal sealed class GarbageCollector(IObjectStore store, ManifestPages pages)
{
    private const int ConcurrentDeletes = 8;

    private long _deleted;

    /// <summary>Null if backups are off.</summary>
    public OlderPoints? OlderPoints { get; init; }

    public long Deleted => Volatile.Read(ref _deleted);

    /// <summary>
    /// Finds what a committed manifest proves to be garbage, however old that manifest is. Memory does not grow with
    /// the partition, since each page of the listing is checked by itself.
    /// </summary>
    /// <param name="due">Earlier findings whose grace period is over. Only these are deleted.</param>
    /// <returns>How many objects were listed, and the garbage that remains, if any.</returns>
    public async Task<(long Listed, Garbage? Found)> SweepAsync(
        PartitionId id, RemoteManifest manifest, Garbage? due, CancellationToken cancellation)
    {
        due = due?.Precedes(manifest) == true ? due : null;
        List<long>? remaining = null;
        Func<RemoteEntry, Task<bool>>? isInBackup = null;
        long count = 0;
        await foreach (IReadOnlyList<ObjectInfo> listed in store.ListPagesAsync(RemoteKeys.PrefixOf(id), cancellation))
        {
            List<string> garbage = [];
            foreach ((string key, RemoteEntry found) in await FindUnreferencedAsync(id, manifest, listed, cancellation))
            {
                bool isDue = due?.Contains(found) == true;
                if (isDue && OlderPoints is { } older)
                    isDue = !await (isInBackup ??= await older.NeedsOfAsync(id, cancellation))(found);
                if (isDue)
                    garbage.Add(key);
                else if ((remaining ??= []).Count < Garbage.MaxIds && found.Next > manifest.Start)
                    remaining.Add(Garbage.IdOf(found));
            }

            count += listed.Count;
            await DeleteAsync(garbage, cancellation);
        }

        return (count, remaining is null ? null : new Garbage([.. remaining.Order()])
        {
            Lineage = manifest.Lineage,
            Version = manifest.Version,
            Start = manifest.Start,
        });
    }

    /// <summary>Finds the topics that have uploaded and are now deleted, and returns those that remain.</summary>
    /// <param name="due">Earlier findings whose grace period is over. Only their objects are deleted.</param>
    public async Task<Garbage?> SweepTopicsAsync(
        Func<TopicId, bool> isDeleted, Garbage? due, CancellationToken cancellation)
    {
        List<long> remaining = [];
        HashSet<TopicId> inBackup =
            due is null || OlderPoints is null ? [] : await OlderPoints.TopicsAsync(cancellation);
        foreach (ObjectInfo marker in (await store.ListAllAsync(RemoteKeys.Markers, cancellation)).OrThrow())
        {
            if (RemoteKeys.ParseMarker(marker.Key) is not { } topic || !isDeleted(topic))
                continue;

            if (due?.Contains(topic) != true || inBackup.Contains(topic))
            {
                remaining.Add(Garbage.IdOf(topic));
                continue;
            }

            foreach (string prefix in (string[])[RemoteKeys.PrefixOf(topic), RemoteKeys.CleanupPrefixOf(topic)])
            {
                await foreach (IReadOnlyList<ObjectInfo> listed in store.ListPagesAsync(prefix, cancellation))
                    await DeleteAsync(listed.Select(info => info.Key), cancellation);
            }

            await DeleteAsync([marker.Key], cancellation);
        }

        return remaining.Count > 0 ? new Garbage([.. remaining.Order()]) : null;
    }

    /// <summary>Reads only the manifest's pages that cover the listed offsets.</summary>
    private async Task<Dictionary<string, RemoteEntry>> FindUnreferencedAsync(
        PartitionId id, RemoteManifest manifest, IReadOnlyList<ObjectInfo> listed, CancellationToken cancellation)
    {
        Dictionary<string, RemoteEntry> found = [];
        foreach (ObjectInfo info in listed)
        {
            if (RemoteKeys.Parse(info.Key) is { } entry && IsCollectable(entry, manifest))
                found[info.Key] = entry;
        }

        if (found.Count == 0)
            return found;
        (Offset first, Offset last) = (found.Values.Min(each => each.First), found.Values.Max(each => each.First));
        await foreach (RemoteEntry live in pages.WalkAsync(id, manifest.Entries, IsInRange, cancellation))
            found.Remove(RemoteKeys.Of(id, live));
        return found;

        bool IsInRange(RemoteEntry entry) => entry.Next > manifest.Start && entry.Next >= first && entry.First <= last;
    }

    // A later version may list an object that was uploaded for it. An object of another lineage may hold records that
    // a restore or recovery gave up, so it stays until retention passes it.
    private static bool IsCollectable(RemoteEntry found, RemoteManifest manifest) => found.Lineage == manifest.Lineage
        ? found.Version <= manifest.Version
        : found.First >= manifest.Floor && found.Next <= manifest.Start;

    private async Task DeleteAsync(IEnumerable<string> keys, CancellationToken cancellation)
    {
        foreach (string[] group in keys.Chunk(ConcurrentDeletes))
        {
            await Waiting.AllAsync(group.Select(async key =>
            {
                (await store.DeleteAsync(key, cancellation)).ThrowIfFailed();
                Interlocked.Increment(ref _deleted);
            }));
        }
    }
}
