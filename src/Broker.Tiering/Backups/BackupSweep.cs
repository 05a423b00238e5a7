using Broker.Tiering.Stores;

namespace Broker.Tiering.Backups;

// A point refers only to objects of its predecessor and to objects with its own number. So an object with a number up
// to the oldest retained point's, to which that point does not refer, is in no later point, not even an unfinished one.

/// <summary>Deletes old backup points, and the objects that no retained point needs.</summary>
internal static class BackupSweep
{
    private const int Width = 8;

    /// <returns>The key of an object that the latest point needs and the store lacks, if there is one.</returns>
    public static async Task<string?> RunAsync(
        BackupArchive archive, BackupPoint latest, int retained, CancellationToken cancellation)
    {
        IObjectStore store = archive.Store;
        long[] points = [.. (await archive.ListPointsAsync(cancellation)).Select(each => each.Number)];
        long first = points.Where(number => number > latest.Number - retained).Append(latest.Number).Min();
        await DeleteAsync([.. points.Where(number => number < first).Select(BackupArchive.KeyOf)]);

        Dictionary<string, long> sizes = (await store.ListAllAsync(BackupObject.Prefix, cancellation)).OrThrow()
            .DistinctBy(each => each.Key).ToDictionary(each => each.Key, each => each.Size, StringComparer.Ordinal);
        string? missing = latest.Objects.Where(each => sizes.GetValueOrDefault(each.Key, -1) != each.Length)
            .Select(each => each.Key).FirstOrDefault();
        BackupPoint? oldest = first == latest.Number ? latest : await archive.FindPointAsync(first, cancellation);
        if (oldest is not null)
        {
            var needed = oldest.Objects.Concat(latest.Objects).Select(each => each.Key).ToHashSet();
            await DeleteAsync(
                [.. sizes.Keys.Where(key => BackupObject.PointOf(key) <= first && !needed.Contains(key))]);
        }

        return missing;

        Task DeleteAsync(string[] keys) => Concurrently.ForEachAsync(
            keys, Width, async key => (await store.DeleteAsync(key, cancellation)).ThrowIfFailed());
    }
}
