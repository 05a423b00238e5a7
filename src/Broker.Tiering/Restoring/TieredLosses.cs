using System.Collections.Concurrent;
using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Backups;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Verifying;

namespace Broker.Tiering.Restoring;

/// <summary>Finds the lost tiered objects of a point. The findings outlast a cancellation.</summary>
internal sealed class TieredLosses(BackupArchive archive)
{
    private const int Width = 4;

    private readonly ConcurrentQueue<RestoreLoss> _found = new();
    private readonly HashSet<string> _repairable = [];

    public IEnumerable<RestoreLoss> Found =>
        _found.ExceptBy(_repairable, each => each.Keys[0]).OrderBy(each => (each.Partition, each.First));

    /// <summary>
    /// Downloads only the suspects, what the cluster's verification had reported, and what was overwritten since.
    /// </summary>
    public async Task ListAsync(BackupPoint point, HashSet<string> suspects, CancellationToken cancellation)
    {
        ScrubState known = await ScrubState.FindAsync(archive, cancellation) ?? new(point.Cluster);
        var overwrites = new OverwriteCheck(archive, await archive.ListPointsAsync(cancellation), known.Listed);
        List<NeededObject> reported = [];
        await PresenceCheck.RunAsync(archive, point, Add, Sort, () => Task.CompletedTask, cancellation);
        foreach (NeededObject suspect in reported)
        {
            if (!await suspect.IsIntactAsync(archive, cancellation))
                Add(suspect);
        }

        await foreach (NeededObject corrupt in overwrites.FindCorruptAsync(_ => Task.CompletedTask, cancellation))
            Add(corrupt);

        void Sort(NeededObject needed, DateTimeOffset modified)
        {
            if (needed.Entry is null)
                return;
            if (known.Lost.ContainsKey(needed.Name) || suspects.Contains(needed.Key))
                reported.Add(needed);
            else
                overwrites.Add(needed, modified);
        }
    }

    public Task DownloadAsync(PartitionBackup[] partitions, CancellationToken cancellation)
    {
        var walk = new ObjectWalk(archive, (lost, _) => Add(lost))
        {
            Check = each => each.Entry is null ? Task.CompletedTask : each.DownloadAsync(archive, cancellation),
        };
        return Concurrently.ForEachAsync(partitions, Width, each => walk.RunAsync(each, cancellation));
    }

    /// <summary>Drops the findings whose records the next owner of the store rebuilds from later objects.</summary>
    public async Task ExcludeRepairableAsync(BackupPoint point, CancellationToken cancellation)
    {
        foreach (PartitionId id in _found.Select(each => each.Partition).Distinct())
        {
            RemoteManifest manifest = (await archive.ReadSnapshotAsync(point.Partitions[id], cancellation)).Manifest!;
            foreach (var repair in await ManifestRepair.FindAsync(archive.Store, id, manifest, cancellation))
                _repairable.Add(RemoteKeys.Of(id, repair.Missing));
        }
    }

    private void Add(NeededObject lost)
    {
        if (lost.Entry is { } entry)
            _found.Enqueue(new(lost.Partition, LossKind.Tiered, entry.First, entry.Next, [lost.Key]));
    }
}
