using System.Globalization;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Retaining;

// A mark needs no copy of its point, unlike an operator's pin: it is written after the old cluster has lost the prefix,
// and before the new one starts, so no sweep runs meanwhile.

/// <summary>
/// Pins the points that are newer than the one that a restore or failover has used. They hold the only copy of what the
/// old cluster wrote afterwards. Throws if the store fails.
/// </summary>
internal sealed class SupersededPoints(BackupArchive archive)
{
    /// <summary>As long as the daily points stay by default.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(7);

    private const string Prefix = "backup/superseded/";
    private const int Width = 8;

    /// <summary>The points that a restore of this one would pin, ascending.</summary>
    public async Task<long[]> PlanAsync(long restored, CancellationToken cancellation) =>
        [.. (await archive.ListPointsAsync(cancellation)).Select(each => each.Number).Where(each => each > restored)];

    /// <summary>The pinned points after a given one, ascending.</summary>
    public async Task<long[]> ListAsync(long after, CancellationToken cancellation) =>
    [
        .. (await archive.ListNumbersAsync(Prefix, cancellation)).Select(each => each.Number)
            .Where(each => each > after),
    ];

    public Task PinAsync(long[] points, CancellationToken cancellation) =>
        Concurrently.ForEachAsync(points, Width, number => archive.WriteMarkAsync(KeyOf(number), number, cancellation));

    public async Task UnpinAsync(long number, CancellationToken cancellation) =>
        (await archive.Store.DeleteAsync(KeyOf(number), cancellation)).ThrowIfFailed();

    /// <summary>Unpins the points whose time is up, and returns the others. The latest point dates the call.</summary>
    public async Task<long[]> ExpireAsync(BackupPoint latest, CancellationToken cancellation)
    {
        if (await archive.ListNumbersAsync(Prefix, cancellation) is not [_, ..] marks)
            return [];

        ObjectInfo now = (await archive.Store.HeadAsync(BackupArchive.KeyOf(latest.Number), cancellation)).OrThrow();
        var isOver = marks.ToLookup(each => now.Modified - each.Written > Lifetime, each => each.Number);
        await Concurrently.ForEachAsync([.. isOver[true]], Width, number => UnpinAsync(number, cancellation));
        return [.. isOver[false]];
    }

    /// <summary>For a plan or a result.</summary>
    public static string Describe(long[] points) =>
        $"{(points is [var only] ? $"point {only} stays" : $"{points.Length} from {points[0]} to {points[^1]} stay")} "
        + $"pinned for {Lifetime.TotalDays} days; 'broker backup pin' keeps one for longer";

    private static string KeyOf(long number) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{number:D12}");
}
