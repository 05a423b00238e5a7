using Broker.Model;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Verifying;

/// <summary>Determines which retained points need the objects that were found lost.</summary>
/// <param name="points">The retained points, ascending. Like the latest, read after the losses were found.</param>
internal sealed class LossReview(BackupArchive archive, BackupPoint latest, long[] points)
{
    /// <summary>Returns the losses that still matter, each with its scope.</summary>
    public async Task<List<LostObject>> RunAsync(IEnumerable<LostObject> losses, CancellationToken cancellation)
    {
        List<LostObject> open = [.. losses], kept = [];
        await KeepAsync(latest, open.FindAll(each => each.Scope != LossScope.OlderPoints), LossScope.LatestPoint);
        foreach (IGrouping<long, LostObject> group in open.GroupBy(each => each.Point).ToArray())
        {
            int at = Array.BinarySearch(points, group.Key);
            if (at >= 0)
            {
                kept.AddRange(group.Select(each => each with { Scope = LossScope.OlderPoints }));
                continue;
            }

            // The points that need an object are consecutive, so it is enough to ask the two neighbors.
            foreach (long number in points[Math.Max(0, ~at - 1)..Math.Min(points.Length, ~at + 1)])
            {
                if (await archive.FindPointAsync(number, cancellation) is { } neighbor)
                    await KeepAsync(neighbor, [.. group.Intersect(open)], LossScope.OlderPoints);
            }
        }

        return kept;

        async Task KeepAsync(BackupPoint point, List<LostObject> candidates, LossScope scope)
        {
            foreach (IGrouping<PartitionId, LostObject> group in candidates.GroupBy(each => each.Object.Partition))
            {
                if (!point.Partitions.TryGetValue(group.Key, out PartitionBackup? partition))
                    continue;
                HashSet<LostObject> needed = await NeededByAsync(partition, [.. group], cancellation);
                kept.AddRange(needed.Select(each => each with { Point = point.Number, Scope = scope }));
                open.RemoveAll(needed.Contains);
            }
        }
    }

    private static bool MayList(NeededObject parent, LostObject child) => child.Object.Entry is { } entry
        && (parent.Entry is not { } page || (page.IsPage && page.First <= entry.First && entry.Next <= page.Next));

    private async Task<HashSet<LostObject>> NeededByAsync(
        PartitionBackup partition, LostObject[] losses, CancellationToken cancellation)
    {
        // An unreadable snapshot or page counts as listing them.
        HashSet<LostObject> needed = [];
        var byName = losses.ToDictionary(each => each.Object.Name);
        var walk = new ObjectWalk(archive, (parent, _) => needed.UnionWith(losses.Where(each => MayList(parent, each))))
        {
            IsWanted = met =>
            {
                if (byName.TryGetValue(met.Name, out LostObject? lost))
                    needed.Add(lost);
                return losses.Any(each => MayList(met, each));
            },
        };
        await walk.RunAsync(partition, cancellation);
        return needed;
    }
}
