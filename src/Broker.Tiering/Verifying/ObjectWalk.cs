using System.Collections.Immutable;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Backups;
using Broker.Tiering.Manifests;

namespace Broker.Tiering.Verifying;

/// <summary>
/// Visits the objects that a partition's backup needs, the tiered ones in the order of their keys. It reads snapshots
/// and pages itself, without a cache, and continues after a lost object. An outage throws.
/// </summary>
/// <param name="lost">Gets each missing or corrupt object, with the error.</param>
internal sealed class ObjectWalk(BackupArchive archive, Action<NeededObject, string> lost)
{
    /// <summary>Refusing a snapshot or page also skips the objects that it lists.</summary>
    public Func<NeededObject, bool> IsWanted { get; init; } = _ => true;

    /// <summary>Checks an object of records, and throws if it is lost.</summary>
    public Func<NeededObject, Task> Check { get; init; } = _ => Task.CompletedTask;

    /// <summary>Runs before each read of a snapshot or page.</summary>
    public Func<Task> Throttle { get; init; } = () => Task.CompletedTask;

    /// <summary>Returns the partition's manifest, if it has one and that was read.</summary>
    public async Task<RemoteManifest?> RunAsync(PartitionBackup partition, CancellationToken cancellation)
    {
        foreach (BackupObject stored in partition.Objects.Where(each => each != partition.SnapshotObject))
            await VisitAsync(new(partition.Id, stored, null), Check);

        RemoteManifest? manifest = null;
        await (partition.SnapshotObject is { } snapshot
            ? VisitAsync(new(partition.Id, snapshot, null), _ => ReadManifestAsync())
            : ReadManifestAsync());
        await WalkAsync(manifest?.Entries ?? []);
        return manifest;

        async Task ReadManifestAsync()
        {
            if (partition.SnapshotObject is not null)
                await Throttle();
            manifest = (await archive.ReadSnapshotAsync(partition, cancellation)).Manifest;
        }

        async Task WalkAsync(ImmutableArray<RemoteEntry> entries)
        {
            foreach (RemoteEntry entry in entries.Where(each => each.Next > manifest!.Start))
                await VisitAsync(new(partition.Id, null, entry), entry.IsPage ? ReadPageAsync : Check);
        }

        async Task ReadPageAsync(NeededObject page)
        {
            await Throttle();
            await WalkAsync(await new ManifestPages(archive.Store).ReadAsync(partition.Id, page.Entry!, cancellation));
        }
    }

    private async Task VisitAsync(NeededObject needed, Func<NeededObject, Task> check)
    {
        try
        {
            if (IsWanted(needed))
                await check(needed);
        }
        catch (IOException failure) when (NeededObject.IsLoss(failure))
        {
            lost(needed, failure.Message);
        }
    }
}
