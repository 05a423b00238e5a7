using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Objects;

namespace Broker.Tiering.Verifying;

/// <summary>Finds the missing and truncated objects of a point through listings, a thousand to a request.</summary>
internal static class PresenceCheck
{
    /// <param name="throttle">Runs before each request.</param>
    public static async Task RunAsync(
        BackupArchive archive, BackupPoint point, Action<NeededObject> lost, Func<Task> throttle,
        CancellationToken cancellation)
    {
        var own = new ListingCursor(archive.Store, BackupObject.Prefix, throttle);
        HashSet<BackupObject> unlisted = [];
        foreach (BackupObject stored in point.Objects.OrderBy(each => each.Key, StringComparer.Ordinal))
        {
            if (await own.SizeOfAsync(stored.Key, cancellation) != stored.StoredLength)
                unlisted.Add(stored);
        }

        var tiered = new ListingCursor(archive.Store, "topics/", throttle);
        var walk = new ObjectWalk(archive, (each, _) => lost(each)) { Check = CheckAsync, Throttle = throttle };
        foreach (PartitionId id in point.Partitions.Keys.OrderBy(RemoteKeys.PrefixOf, StringComparer.Ordinal))
            await walk.RunAsync(point.Partitions[id], cancellation);

        // A listing proves no loss: it omits the origin of a copy, and is empty without the mount.
        async Task CheckAsync(NeededObject needed)
        {
            if (needed.Stored is { } stored
                ? unlisted.Contains(stored)
                : await tiered.SizeOfAsync(needed.Key, cancellation) != needed.Length)
            {
                await throttle();
                await needed.LookUpAsync(archive, cancellation);
            }
        }
    }
}
