using Broker.Tiering.Stores;

namespace Broker.Tiering.Backups;

// A point refers only to objects of its predecessor and to objects with its own number. So an object with a number up
// to the oldest retained point's, to which that point does not refer, is in no later point, not even an unfinished one.
// A point with carried partitions keeps the last complete point as well, which also holds back the BackupHorizon.

/// <summary>Deletes old backup points, and the objects that no retained point needs.</summary>
internal static class BackupSweep
{
    private const int Width = 8;

    public static async Task RunAsync(
        BackupArchive archive, BackupPoint latest, int retained, CancellationToken cancellation)
    {
        IObjectStore store = archive.Store;
        long[] points = [.. (await archive.ListPointsAsync(cancellation)).Select(each => each.Number)];
        long first = points.Where(number => number > latest.Number - retained).Append(latest.Number).Min();
        BackupPoint? oldest = first == latest.Number ? latest : await archive.FindPointAsync(first, cancellation);
        BackupPoint? complete = null;
        if (oldest is not null)
        {
            if (oldest.LastComplete is { } kept)
                complete = await archive.FindPointAsync(kept, cancellation);
            await DeleteAsync(
                [.. points.Where(each => each < first && each != oldest.LastComplete).Select(BackupArchive.KeyOf)]);
        }

        Dictionary<string, long> sizes = (await store.ListAllAsync(BackupObject.Prefix, cancellation)).OrThrow()
            .DistinctBy(each => each.Key).ToDictionary(each => each.Key, each => each.Size, StringComparer.Ordinal);
        if (oldest is not null)
        {
            var needed = oldest.Objects.Concat(latest.Objects).Concat(complete?.Objects ?? [])
                .Select(each => each.Key).ToHashSet();
            await DeleteAsync(
                [.. sizes.Keys.Where(key => BackupObject.PointOf(key) <= first && !needed.Contains(key))]);
        }

        Task DeleteAsync(string[] keys) => Concurrently.ForEachAsync(
            keys, Width, async key => (await store.DeleteAsync(key, cancellation)).ThrowIfFailed());
    }
}
