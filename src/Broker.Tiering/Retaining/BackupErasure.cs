using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Manifests;
using Broker.Tiering.Stores;
using Broker.Tiering.Uploads;

namespace Broker.Tiering.Retaining;

/// <summary>
/// Deletes all unpinned points before a given one, and what only they hold. Safe beside a running cluster.
/// </summary>
internal static class BackupErasure
{
    /// <summary>Returns the points that it deletes, and the pinned ones that it keeps.</summary>
    public static async Task<(long[] Deleted, long[] Pinned)> PlanAsync(
        BackupArchive archive, BackupPoint oldest, CancellationToken cancellation)
    {
        if (!oldest.IsComplete)
        {
            throw new BackupException(
                $"Backup point {oldest.Number} is partial, and relies on earlier ones. Choose another --point.");
        }

        // A restore in progress needs its point, and its cluster has not written one yet.
        BackupPoint latest = await archive.ReadPointAsync(null, cancellation);
        StoreClaim? owner = (await StoreOwnership.ReadAsync(archive.Store, cancellation)).OrThrow();
        if (owner is not null && owner.Cluster != latest.Cluster)
            throw new BackupException($"Cluster {owner.Cluster} has taken the prefix. Wait for its first point.");

        HashSet<long> pins = await new PointPins(archive).ListAsync(cancellation);
        pins.UnionWith(latest.DecodeImage().TopicRestores.Values.Select(restore => restore.Point));
        var holds = await new PointPins(archive).ListHoldsAsync(latest, cancellation);
        pins.UnionWith(holds.Where(hold => hold.IsNeeded).Select(hold => hold.Point));
        ILookup<bool, long> earlier = (await archive.ListPointsAsync(cancellation)).Select(each => each.Number)
            .Where(number => number < oldest.Number).ToLookup(pins.Contains);
        return ([.. earlier[false]], [.. earlier[true]]);
    }

    public static async Task RunAsync(
        BackupArchive archive, BackupPoint oldest, long[] points, CancellationToken cancellation)
    {
        BackupPoint latest = await archive.ReadPointAsync(null, cancellation);
        await new ExpectedPoints(archive).RecordPruneAsync(oldest.Number, cancellation);
        long[] left = await new PointPins(archive).DeleteUnpinnedAsync(points, latest, cancellation);
        await BackupSweep.DeleteObjectsAsync(archive, left, oldest.Number, latest, cancellation);

        // A restore of an older point can bring a topic back, so the later points count too.
        HashSet<TopicId> deleted = [.. oldest.DecodeImage().DeletedTopics.Keys];
        foreach (long number in left.TakeWhile(_ => deleted.Count > 0))
        {
            BackupPoint? point = await archive.FindPointAsync(number, cancellation);
            deleted.ExceptWith(point?.Partitions.Keys.Select(id => id.Topic) ?? []);
        }

        var due = new Garbage([.. deleted.Select(Garbage.IdOf).Order()]);
        await new GarbageCollector(archive.Store, new ManifestPages(archive.Store))
            .SweepTopicsAsync(deleted.Contains, due, cancellation);
    }
}
