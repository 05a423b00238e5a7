using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Backups;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Verifying;

namespace Broker.Tiering.Retaining;

/// <summary>
/// Finds the tiered objects that hourly, daily and pinned points still need, once the <see cref="BackupHorizon"/> has
/// passed them. It caches only where the snapshots of tiered partitions are. Thread-safe. Throws if the store fails.
/// </summary>
internal sealed class OlderPoints(BackupArchive archive, BackupHorizon horizon, ManifestPages pages)
{
    private const int MaxCachedPartitions = 1 << 15;

    private readonly ConcurrentDictionary<long, Outline> _cached = new();

    public async Task<HashSet<TopicId>> TopicsAsync(CancellationToken cancellation)
    {
        HashSet<TopicId> topics = [];
        await foreach (Outline point in ReadAllAsync(cancellation))
            topics.UnionWith(point.Partitions.Keys.Select(id => id.Topic));
        return topics;
    }

    /// <summary>Returns a test of whether any of them lists an object or page of the partition.</summary>
    public async Task<Func<RemoteEntry, Task<bool>>> NeedsOfAsync(PartitionId id, CancellationToken cancellation)
    {
        List<RemoteManifest> manifests = [];
        HashSet<BackupObject> seen = [];
        await foreach (Outline point in ReadAllAsync(cancellation))
        {
            if (!point.Partitions.TryGetValue(id, out PartitionBackup? backup)
                || (backup.SnapshotObject is { } stored && !seen.Add(stored)))
            {
                continue;
            }

            try
            {
                if ((await archive.ReadSnapshotAsync(backup, cancellation)).Manifest is { } manifest)
                    manifests.Add(manifest with { Epochs = [] });
            }
            catch (BackupException failure) when (failure.IsLoss)
            {
                // Unless the point has just expired, a restore could rebuild its manifest.
                _cached.TryRemove(point.Number, out _);
                return _ => Task.FromResult(true);
            }
        }

        return found => IsListedAsync(id, manifests, found, cancellation);
    }

    private async Task<bool> IsListedAsync(
        PartitionId id, List<RemoteManifest> manifests, RemoteEntry found, CancellationToken cancellation)
    {
        string key = RemoteKeys.Of(id, found);
        try
        {
            foreach (RemoteManifest manifest in manifests.Where(each => found.Next > each.Start))
            {
                await foreach (RemoteEntry entry in pages.WalkAsync(
                    id, manifest.Entries, each => each.First <= found.First && found.Next <= each.Next, cancellation))
                {
                    if (RemoteKeys.Of(id, entry) == key)
                        return true;
                }
            }

            return false;
        }
        catch (IOException failure) when (NeededObject.IsLoss(failure))
        {
            return true;
        }
    }

    private async IAsyncEnumerable<Outline> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        HashSet<long> done = [];
        foreach (long expired in _cached.Keys.Except(horizon.Older))
            _cached.TryRemove(expired, out _);
        while (horizon.Older.FirstOrDefault(done.Add) is > 0 and long number)
        {
            // If the first of the newest points has expired, its successor stands for their carried cuts.
            if ((_cached.GetValueOrDefault(number) ?? await ReadAsync(number, cancellation)) is { } point)
                yield return point;
            else if (await horizon.ListAsync(cancellation) == 0)
                throw new BackupException($"{archive.Store.Url} has no backup points. Check any mount.");
            else if (horizon.Older.Contains(number) && await ReadAsync(number, cancellation) is { } again)
                yield return again;
        }
    }

    private async Task<Outline?> ReadAsync(long number, CancellationToken cancellation)
    {
        if (await archive.FindPointAsync(number, cancellation) is not { } point)
            return null;

        var outline = new Outline(number, point.Partitions.Values
            .Where(each => each.SnapshotObject is not null
                || PartitionSnapshot.Decode(each.Snapshot)?.Manifest is not null)
            .ToDictionary(each => each.Id, each => each with { Segments = [], Chunks = [] }));
        if (_cached.Values.Sum(each => each.Partitions.Count) + outline.Partitions.Count <= MaxCachedPartitions)
            _cached[number] = outline;
        return outline;
    }

    private sealed record Outline(long Number, Dictionary<PartitionId, PartitionBackup> Partitions);
}
