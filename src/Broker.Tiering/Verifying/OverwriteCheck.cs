using System.Runtime.CompilerServices;
using Broker.Server.Partitions.Remote;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Verifying;

// No key of records is written twice. So an object is suspect if it was modified after a point that needs it was
// written. Both times come from listings. An ETag changes at the same moments, but would have to be stored for each
// object.
/// <summary>Finds the objects that were overwritten with as many other bytes, and downloads only suspects.</summary>
/// <param name="points">Ascending.</param>
/// <param name="since">Earlier modifications have been checked.</param>
internal sealed class OverwriteCheck(
    BackupArchive archive, List<(long Number, DateTimeOffset Written)> points, DateTimeOffset since)
{
    private const int MaxCandidates = 1 << 16;

    /// <summary>In a bucket that was copied, every object is suspect.</summary>
    private const int MaxIntact = 16;

    private const int MaxExact = 1000;

    private readonly List<(long Point, NeededObject Object)> _candidates = [];
    private readonly int _baseline = Math.Max(0, points.FindLastIndex(each => each.Written <= since));

    /// <summary>Reads one point at most, and so misses tiered objects that were uploaded after it.</summary>
    public bool ReadsOnePoint { get; init; }

    public void Add(NeededObject needed, DateTimeOffset modified)
    {
        if (modified < since || _candidates.Count == MaxCandidates)
            return;

        int at = points.FindLastIndex(each => each.Written < modified);
        if (at < 0 || needed.Stored?.Point > points[at].Number)
            return;
        if (ReadsOnePoint || _candidates.Count >= MaxExact)
            at = Math.Min(at, _baseline);
        _candidates.Add((points[at].Number, needed));
    }

    /// <param name="throttle">Runs before each download, with its size.</param>
    public async IAsyncEnumerable<NeededObject> FindCorruptAsync(
        Func<int, Task> throttle, [EnumeratorCancellation] CancellationToken cancellation)
    {
        HashSet<string> intact = [];
        await foreach (NeededObject suspect in FindSuspectsAsync(throttle, cancellation))
        {
            await throttle(suspect.Length);
            if (!await suspect.IsIntactAsync(archive, cancellation))
                yield return suspect;
            else if (intact.Add(suspect.Key) && intact.Count == MaxIntact)
                yield break;
        }
    }

    private static bool Lists(RemoteManifest manifest, RemoteEntry entry) =>
        entry.Lineage == manifest.Lineage ? entry.Version <= manifest.Version : entry.Next <= manifest.End;

    private async IAsyncEnumerable<NeededObject> FindSuspectsAsync(
        Func<int, Task> throttle, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var byTier = _candidates.ToLookup(each => each.Object.Entry is not null);
        foreach ((_, NeededObject own) in byTier[false])
            yield return own;

        var walk = new ObjectWalk(archive, (_, _) => { })
        {
            IsWanted = each => each.Entry is null,
            Throttle = () => throttle(0),
        };
        foreach (var group in byTier[true].GroupBy(each => each.Point, each => each.Object))
        {
            BackupPoint? point = await archive.FindPointAsync(group.Key, cancellation);
            foreach (var partition in group.GroupBy(each => each.Partition))
            {
                if (point?.Partitions.GetValueOrDefault(partition.Key) is { } backup
                    && await walk.RunAsync(backup, cancellation) is { } manifest)
                {
                    foreach (NeededObject suspect in partition.Where(each => Lists(manifest, each.Entry!)))
                        yield return suspect;
                }
            }
        }
    }
}
