using System.Collections.Concurrent;
using Broker.Metadata;
using Broker.Tiering.Backups;

namespace Broker.Tiering.Verifying;

/// <param name="Problems">Each names a partition and an object.</param>
internal sealed record BackupReport(long Objects, long Bytes, IReadOnlyList<string> Problems);

/// <summary>Checks every object that a backup point needs, tiered ones included. Changes nothing.</summary>
/// <param name="isQuick">Checks that data objects exist with their sizes, instead of downloading them.</param>
internal sealed class BackupVerifier(BackupArchive archive, bool isQuick)
{
    private const int Width = 8;

    /// <exception cref="StoreException">The store is unavailable, so the result is unknown.</exception>
    public async Task<BackupReport> VerifyAsync(BackupPoint point, CancellationToken cancellation)
    {
        ClusterImage image = point.DecodeImage();
        ConcurrentQueue<string> problems = new();
        long objects = 0, bytes = 0;
        var walk = new ObjectWalk(
            archive, (lost, error) => problems.Enqueue($"{CarriedCuts.NameOf(image, lost.Partition)}: {error}"))
        {
            IsWanted = Count,
            Check = each =>
                isQuick ? each.LookUpAsync(archive, cancellation) : each.DownloadAsync(archive, cancellation),
        };
        await Concurrently.ForEachAsync([.. point.Partitions.Values], Width, each => walk.RunAsync(each, cancellation));
        return new BackupReport(objects, bytes, [.. problems.Order(StringComparer.Ordinal)]);

        bool Count(NeededObject needed)
        {
            Interlocked.Increment(ref objects);
            Interlocked.Add(ref bytes, needed.Length);
            return true;
        }
    }
}
