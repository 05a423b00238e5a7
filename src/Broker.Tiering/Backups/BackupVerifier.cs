using System.Collections.Concurrent;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Backups;

/// <param name="Problems">Each names a partition and an object.</param>
internal sealed record BackupReport(long Objects, long Bytes, IReadOnlyList<string> Problems);

/// <summary>Checks every object that a backup point needs, tiered ones included. Changes nothing.</summary>
/// <param name="isQuick">Checks that data objects exist with their sizes, instead of downloading them.</param>
internal sealed class BackupVerifier(BackupArchive archive, bool isQuick)
{
    private const int Width = 8;

    private readonly ManifestPages _pages = new(archive.Store);
    private readonly ConcurrentQueue<string> _problems = new();
    private long _objects;
    private long _bytes;

    /// <exception cref="StoreException">The store is unavailable, so the result is unknown.</exception>
    public async Task<BackupReport> VerifyAsync(BackupPoint point, CancellationToken cancellation)
    {
        ClusterImage image = point.DecodeImage();
        await Concurrently.ForEachAsync([.. point.Partitions.Values], Width, async partition =>
        {
            string name = $"{image.FindTopic(partition.Id.Topic)?.Name}-{partition.Id.Index}";
            foreach (BackupObject stored in partition.Objects.Where(each => each != partition.SnapshotObject))
                await CheckAsync(name, stored.Key, stored.Length, () => archive.ReadAsync(stored, cancellation));
            await NoteAsync(name, () => VerifyHistoryAsync(name, partition));
        });
        return new BackupReport(_objects, _bytes, [.. _problems.Order(StringComparer.Ordinal)]);

        async Task VerifyHistoryAsync(string name, PartitionBackup partition)
        {
            PartitionId id = partition.Id;
            if (partition.SnapshotObject is { } snapshot)
                Count(snapshot.Length);
            if ((await archive.ReadSnapshotAsync(partition, cancellation)).Manifest is not { } manifest)
                return;

            await foreach (RemoteEntry entry in
                _pages.WalkAsync(id, manifest.Entries, each => each.Next > manifest.Start, cancellation))
            {
                if (entry.IsPage)
                    Count(entry.Length);
                else
                    await CheckAsync(name, RemoteKeys.Of(id, entry), entry.Length, Download);

                Task Download() => RemoteObjects.VerifyAsync(archive.Store, id, entry, cancellation);
            }
        }

        Task CheckAsync(string name, string key, long length, Func<Task> download)
        {
            Count(length);
            return NoteAsync(name, isQuick ? () => CheckSizeAsync(key, length, cancellation) : download);
        }
    }

    private async Task CheckSizeAsync(string key, long length, CancellationToken cancellation)
    {
        long size = (await archive.Store.HeadAsync(key, cancellation)).OrThrow().Size;
        if (size != length)
            throw new BackupException($"{archive.NameOf(key)} has {size} bytes instead of {length}.");
    }

    private async Task NoteAsync(string partition, Func<Task> check)
    {
        try
        {
            await check();
        }
        catch (IOException problem) when (problem is not StoreException { Status: not StoreStatus.NotFound })
        {
            _problems.Enqueue($"{partition}: {problem.Message}");
        }
    }

    private void Count(long bytes)
    {
        Interlocked.Increment(ref _objects);
        Interlocked.Add(ref _bytes, bytes);
    }
}
