using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Objects;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Verifying;

/// <summary>Finds the missing and truncated objects of a point through listings, a thousand to a request.</summary>
internal static class PresenceCheck
{
    /// <param name="listed">Gets each other object of records, with its modification time.</param>
    /// <param name="throttle">Runs before each request.</param>
    public static async Task RunAsync(
        BackupArchive archive, BackupPoint point, Action<NeededObject> lost,
        Action<NeededObject, DateTimeOffset> listed, Func<Task> throttle, CancellationToken cancellation)
    {
        var own = new ListingCursor(archive.Store, BackupObject.Prefix, throttle);
        Dictionary<BackupObject, ObjectInfo?> found = [];
        foreach (BackupObject stored in point.Objects.OrderBy(each => each.Key, StringComparer.Ordinal))
            found[stored] = await own.FindAsync(stored.Key, cancellation);

        var tiered = new ListingCursor(archive.Store, "topics/", throttle);
        var walk = new ObjectWalk(archive, (each, _) => lost(each)) { Check = CheckAsync, Throttle = throttle };
        foreach (PartitionId id in point.Partitions.Keys.OrderBy(RemoteKeys.PrefixOf, StringComparer.Ordinal))
            await walk.RunAsync(point.Partitions[id], cancellation);

        // A listing proves no loss: it omits the origin of a copy, and is empty without the mount.
        async Task CheckAsync(NeededObject needed)
        {
            ObjectInfo? info =
                needed.Stored is { } stored ? found[stored] : await tiered.FindAsync(needed.Key, cancellation);
            if (info is { } present && present.Size == (needed.Stored?.StoredLength ?? needed.Length))
            {
                listed(needed, present.Modified);
            }
            else
            {
                await throttle();
                await needed.LookUpAsync(archive, cancellation);
            }
        }
    }
}
