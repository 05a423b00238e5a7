using Broker.Metadata;
using Broker.Server.Recovery;
using Broker.Tiering.Backups;
using Broker.Tiering.Retaining;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Restoring;

/// <summary>Finds and pins the backup point for <c>broker recover</c>.</summary>
internal sealed class RecoveryBackup(BackupArchive archive) : IRecoveryBackup
{
    public async Task<RecoveryPoint?> FindLatestAsync(ClusterImage image, CancellationToken cancellation)
    {
        if (await archive.FindReadableAsync(cancellation) is { } point)
        {
            return new RecoveryPoint(point.Number, point.Time, point.DecodeImage(), point.Partitions.ToDictionary(
                each => each.Key, each => new ReplicaPosition(each.Value.LastTerm, each.Value.Last, default)))
            {
                IsPartial = !point.IsComplete,
            };
        }

        return image.RemoteStorageClaim is { Generation: > 1 }
            && (await StoreOwnership.ReadAsync(archive.Store, cancellation)).OrThrow() is null
                ? throw new BackupException($"{archive.Store.Url} lacks the objects that this cluster wrote")
                : null;
    }

    public async Task PinAsync(long point, CancellationToken cancellation) =>
        await new PointPins(archive).PinAsync(await archive.ReadPointAsync(point, cancellation), cancellation);
}
