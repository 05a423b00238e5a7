using Broker.Model;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Verifying;

/// <summary>One pass over all objects of all retained points, newest first, from where the state left off.</summary>
/// <param name="check">Throws if an object is lost.</param>
/// <param name="throttle">Runs before each other request.</param>
internal sealed class ContentCheck(
    BackupArchive archive,
    Func<BackupPoint> latest,
    Action<Func<ScrubState, ScrubState>> update,
    Func<NeededObject, Task> check,
    Func<Task> throttle)
{
    /// <summary>Records whether the point is corrupt. Null if it is, or has expired.</summary>
    public static async Task<BackupPoint?> ReadPointAsync(
        BackupArchive archive, long number, Action<Func<ScrubState, ScrubState>> update, CancellationToken cancellation)
    {
        BackupPoint? point = await archive.FindPointAsync(number, cancellation);
        if (point is not null)
            update(state => state with { CorruptPoints = state.CorruptPoints.Remove(number) });
        else if ((await archive.Store.HeadAsync(BackupArchive.KeyOf(number), cancellation)).IsOk)
            update(state => state with { CorruptPoints = state.CorruptPoints.Add(number) });
        return point;
    }

    public async Task RunAsync(ScrubState from, CancellationToken cancellation)
    {
        BackupPoint newer = latest();
        if (from.Point == ScrubState.Latest)
        {
            // A pass can outlast a point by far, so each partition is taken from the latest at its turn.
            foreach (PartitionId id in RestOf(newer, from.Checked))
                await CheckAsync(latest(), id, null, ScrubState.Latest, from, cancellation);
        }

        foreach ((long number, _) in Enumerable.Reverse(await archive.ListPointsAsync(cancellation)))
        {
            if (number > from.Point || number > newer.Number)
                continue;
            await throttle();
            if (await ReadPointAsync(archive, number, update, cancellation) is not { } point)
                continue;

            foreach (PartitionId id in RestOf(point, number == from.Point ? from.Checked : null))
                await CheckAsync(point, id, newer.Partitions.GetValueOrDefault(id), number, from, cancellation);
            newer = point;
        }
    }

    private static IEnumerable<PartitionId> RestOf(BackupPoint point, PartitionId? after) =>
        point.Partitions.Keys.Where(id => after is not { } last || id.CompareTo(last) > 0);

    /// <param name="newer">Its objects have been checked.</param>
    private async Task CheckAsync(
        BackupPoint point, PartitionId id, PartitionBackup? newer, long position, ScrubState from,
        CancellationToken cancellation)
    {
        if (point.Partitions.TryGetValue(id, out PartitionBackup? partition))
        {
            HashSet<BackupObject> stored = [.. newer?.Objects ?? []];
            NeededObject? reached = from.Point == position && from.Reached?.Partition == id ? from.Reached : null;
            stored.UnionWith(CheckedBefore(partition, reached));
            RemoteManifest? manifest = null;
            if (newer is not null && !(newer.SnapshotObject is { } same && same == partition.SnapshotObject))
            {
                manifest = await new ObjectWalk(archive, (_, _) => { })
                {
                    IsWanted = each => each.Entry is null,
                    Throttle = throttle,
                }.RunAsync(newer, cancellation);
            }

            await new ObjectWalk(archive, (lost, _) => update(state => state.With(lost, point.Number)))
            {
                IsWanted = each => each.Entry is { } entry
                    ? !IsCovered(entry, manifest) && !(entry.Next <= reached?.Entry?.Next)
                    : !stored.Contains(each.Stored!.Value),
                Check = async each =>
                {
                    await check(each);
                    update(state => state with
                    {
                        Point = position,
                        Checked = state.Point == position ? state.Checked : null,
                        Reached = each,
                    });
                },
                Throttle = throttle,
            }.RunAsync(partition, cancellation);
        }

        update(state => state with { Point = position, Checked = id, Reached = null });
    }

    // The walk takes the backup's own objects in their order, and then the tiered ones.
    private static BackupObject[] CheckedBefore(PartitionBackup partition, NeededObject? reached)
    {
        BackupObject[] own = [.. partition.Objects.Where(each => each != partition.SnapshotObject)];
        return reached is null ? [] : reached.Stored is { } last ? own[..(Array.IndexOf(own, last) + 1)] : own;
    }

    // The newer manifest has dropped what ends before its start, also within a page that both list.
    private static bool IsCovered(RemoteEntry entry, RemoteManifest? newer) =>
        newer is not null && (entry.IsPage ? entry.First >= newer.Start : entry.Next > newer.Start)
        && newer.Entries.Any(each => each == entry
            || (each.Level > entry.Level && each.First < newer.Start && entry.Next <= each.Next));
}
