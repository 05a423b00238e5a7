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
    public async Task RunAsync(ScrubState from, CancellationToken cancellation)
    {
        BackupPoint newer = latest();
        if (from.Point == ScrubState.Latest)
        {
            // A pass can outlast a point by far, so each partition is taken from the latest at its turn.
            foreach (PartitionId id in RestOf(newer, from.Checked))
                await CheckAsync(latest(), id, null, ScrubState.Latest, cancellation);
        }

        foreach ((long number, _) in Enumerable.Reverse(await archive.ListPointsAsync(cancellation)))
        {
            if (number > from.Point || number > newer.Number)
                continue;
            await throttle();
            if (await archive.FindPointAsync(number, cancellation) is not { } point)
            {
                if ((await archive.Store.HeadAsync(BackupArchive.KeyOf(number), cancellation)).IsOk)
                    update(state => state with { CorruptPoints = state.CorruptPoints.Add(number) });
                continue;
            }

            update(state => state with { CorruptPoints = state.CorruptPoints.Remove(number) });
            foreach (PartitionId id in RestOf(point, number == from.Point ? from.Checked : null))
                await CheckAsync(point, id, newer.Partitions.GetValueOrDefault(id), number, cancellation);
            newer = point;
        }
    }

    private static IEnumerable<PartitionId> RestOf(BackupPoint point, PartitionId? after) =>
        point.Partitions.Keys.Where(id => after is not { } last || id.CompareTo(last) > 0);

    /// <param name="newer">Its objects have been checked.</param>
    private async Task CheckAsync(
        BackupPoint point, PartitionId id, PartitionBackup? newer, long position, CancellationToken cancellation)
    {
        if (point.Partitions.TryGetValue(id, out PartitionBackup? partition))
        {
            HashSet<BackupObject> stored = [.. newer?.Objects ?? []];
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
                    ? !IsCovered(entry, manifest)
                    : !stored.Contains(each.Stored!.Value),
                Check = check,
                Throttle = throttle,
            }.RunAsync(partition, cancellation);
        }

        update(state => state with { Point = position, Checked = id });
    }

    // The newer manifest has dropped what ends before its start, also within a page that both list.
    private static bool IsCovered(RemoteEntry entry, RemoteManifest? newer) =>
        newer is not null && (entry.IsPage ? entry.First >= newer.Start : entry.Next > newer.Start)
        && newer.Entries.Any(each => each == entry
            || (each.Level > entry.Level && each.First < newer.Start && entry.Next <= each.Next));
}
