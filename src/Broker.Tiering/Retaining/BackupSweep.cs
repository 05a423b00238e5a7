using Broker.Tiering.Backups;
using Broker.Tiering.Objects;

namespace Broker.Tiering.Retaining;

// A point refers only to objects of its predecessor and to objects with its own number. So the points that need an
// object are consecutive, and it is garbage unless the first retained point from its number on refers to it. Each
// page is in that order, so one point and one page are in memory at a time, besides the latest point.

/// <summary>Deletes old backup points, and the objects that no retained point needs.</summary>
internal static class BackupSweep
{
    private const int Width = 8;

    /// <param name="isCurrent">Confirms the retention after the listing, which can be slow.</param>
    /// <param name="deleted">Gets the number of deleted points.</param>
    public static async Task RunAsync(
        BackupArchive archive, BackupPoint latest, PointRetention retention, CancellationToken cancellation,
        Func<bool>? isCurrent = null, Action<int>? deleted = null)
    {
        var points = await archive.ListPointsAsync(cancellation);
        long[] numbers = [.. points.Select(each => each.Number)];
        long first = numbers.Where(number => number > latest.Number - retention.Newest).Append(latest.Number).Min();

        // A partial point keeps the last complete one. If it is corrupt, a later sweep asks its successor.
        if (await archive.FindPointAsync(first, cancellation) is not { } oldest || isCurrent?.Invoke() == false)
            return;
        await new ExpectedPoints(archive).RecordSweepAsync(points, retention, latest.Number, cancellation);
        IEnumerable<long> expired =
            numbers.Except(retention.Select(points, latest.Number)).Where(number => number != oldest.LastComplete);
        long[] left = await new PointPins(archive).DeleteUnpinnedAsync(expired, latest, cancellation);
        deleted?.Invoke(numbers.Except(left).Count());
        await DeleteObjectsAsync(archive, left, first, latest, cancellation);
    }

    /// <param name="points">All that are retained, ascending.</param>
    /// <param name="upTo">The objects of later points are left alone.</param>
    public static async Task DeleteObjectsAsync(
        BackupArchive archive, long[] points, long upTo, BackupPoint latest, CancellationToken cancellation)
    {
        // A point can skip a corrupt predecessor, which an operator may put back later.
        HashSet<string> current = [.. latest.Objects.Select(each => each.Key)];
        (long Number, HashSet<string>? Keys) needed = (0, null);
        await foreach (var page in archive.Store.ListPagesAsync(BackupObject.Prefix, cancellation))
        {
            List<string> garbage = [];
            foreach (string key in page.Select(each => each.Key).Where(key => BackupObject.PointOf(key) <= upTo))
            {
                int found = Array.BinarySearch(points, BackupObject.PointOf(key)!.Value);
                int at = found < 0 ? ~found : found;
                if (at == points.Length)
                    continue;
                if (needed.Number != points[at])
                {
                    BackupPoint? point = await archive.FindPointAsync(points[at], cancellation);
                    needed = (points[at], point?.Objects.Select(each => each.Key).ToHashSet());
                }

                // The objects of an unreadable point stay, since its successors may need them.
                if (needed.Keys?.Contains(key) == false && !current.Contains(key))
                    garbage.Add(key);
            }

            await Concurrently.ForEachAsync(
                garbage, Width, async key => (await archive.Store.DeleteAsync(key, cancellation)).ThrowIfFailed());
        }
    }
}
