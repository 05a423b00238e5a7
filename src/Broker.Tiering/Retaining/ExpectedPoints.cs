using Broker.Tiering.Backups;

namespace Broker.Tiering.Retaining;

// Sweeps and prunes record their decision before they delete, and a reader lists the points before it reads those
// records. So a point that was deleted on purpose never counts as vanished.
/// <summary>The points that should exist: those that the last sweep kept, and all later ones.</summary>
internal sealed class ExpectedPoints(BackupArchive archive)
{
    public const string Key = "backup/retained";

    private const string PrunedKey = "backup/pruned";

    /// <summary>Ascending. The time is the Unix epoch if no sweep has seen the point.</summary>
    public async Task<List<(long Number, DateTimeOffset Written)>> FindVanishedAsync(
        IReadOnlyList<(long Number, DateTimeOffset Written)> listed, CancellationToken cancellation)
    {
        using BinaryReader? reader = await archive.FindSealedAsync(Key, cancellation);
        if (reader is null || listed is not [.., (long latest, _)])
            return [];

        List<(long Number, DateTimeOffset Written)> expected =
            [.. reader.ReadList(() => (reader.ReadInt64(), reader.ReadTime()))];
        while (expected is [.., var last] && last.Number < latest)
            expected.Add((last.Number + 1, DateTimeOffset.UnixEpoch));
        long pruned = await archive.ReadMarkAsync(PrunedKey, cancellation);
        return
        [
            .. expected.ExceptBy(listed.Select(each => each.Number), each => each.Number)
                .Where(each => each.Number >= pruned && each.Number < latest),
        ];
    }

    /// <summary>A vanished point stays expected until it would have expired.</summary>
    public async Task RecordSweepAsync(
        IReadOnlyList<(long Number, DateTimeOffset Written)> listed, PointRetention retention, long latest,
        CancellationToken cancellation)
    {
        var all = listed.Concat(await FindVanishedAsync(listed, cancellation)).Order().ToArray();
        HashSet<long> kept = [.. retention.Select(all, latest), .. retention.Select(listed, latest)];
        byte[] bytes = BinaryFields.Seal(writer => writer.WriteList(all.IntersectBy(kept, each => each.Number), each =>
        {
            writer.Write(each.Number);
            writer.WriteTime(each.Written);
        }));
        (await archive.Store.PutAsync(Key, bytes, cancellation)).ThrowIfFailed();
    }

    public async Task RecordPruneAsync(long oldest, CancellationToken cancellation)
    {
        if (await archive.ReadMarkAsync(PrunedKey, cancellation) < oldest)
            await archive.WriteMarkAsync(PrunedKey, oldest, cancellation);
    }
}
