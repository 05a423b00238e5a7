using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Restoring;

/// <summary>
/// Finds the points whose objects the store can deliver; see <see cref="StoreResult{T}.IsUnreadable"/>. A missing or
/// corrupt object is another matter: a restore salvages the rest of that point. Not thread-safe.
/// </summary>
internal sealed class IntactPoints(BackupArchive archive)
{
    /// <summary>Of each point, the newest ones. Older objects have had more time to be copied.</summary>
    private const int ProbedObjects = 256;

    private const int Width = 16;

    /// <summary>A store that merely fails often must not cost a point.</summary>
    private const int Rounds = 3;

    private readonly IObjectStore _store = archive.Store.WithoutLongRetries;
    private readonly Dictionary<string, string?> _probed = [];

    /// <summary>Null if the point is intact, or if no earlier one is either, which suggests an outage.</summary>
    /// <param name="number">Null for the latest point.</param>
    public async Task<UnreadablePoint?> CheckAsync(long? number, CancellationToken cancellation)
    {
        long[] numbers = [.. (await archive.ListPointsAsync(cancellation)).Select(each => each.Number).Reverse()];
        long wanted = number ?? numbers.FirstOrDefault();
        if (!numbers.Contains(wanted) || (await ReadAsync(wanted, Rounds, cancellation)).Error is not { } error)
            return null;
        long[] before = Array.FindAll(numbers, each => each < wanted);
        await foreach (long earlier in archive.SkipUnreadableAsync(before, cancellation))
        {
            if (await ReadAsync(earlier, 1, cancellation) is ({ } intact, null))
                return new(wanted, error, intact);
        }

        return null;
    }

    private async Task<(BackupPoint? Point, string? Error)> ReadAsync(
        long number, int rounds, CancellationToken cancellation)
    {
        string key = BackupArchive.KeyOf(number);
        StoreResult<byte[]> read = await RepeatAsync(() => _store.GetAsync(key, cancellation), rounds);
        if (!read.IsOk || PointCodec.Decode(read.Value, archive.NameOf(key)) is not { } point)
            return (null, read.IsUnreadable ? read.Error : null);

        string[] keys = [.. point.Objects.OrderByDescending(each => each.Point).Select(each => each.Key).Distinct()
            .Take(ProbedObjects)];
        foreach (string[] some in keys.Chunk(Width))
        {
            if (FindError() is not null)
                break;
            var probes = some.Where(each => !_probed.ContainsKey(each)).Select(each =>
                (Key: each, Read: RepeatAsync(() => _store.GetRangeAsync(each, 0, 1, cancellation), rounds))).ToArray();
            foreach ((string probed, Task<StoreResult<byte[]>> probe) in probes)
                _probed[probed] = await probe is { IsUnreadable: true } failed ? failed.Error : null;
        }

        return (point, FindError());

        string? FindError() => keys.Select(_probed.GetValueOrDefault).FirstOrDefault(each => each is not null);
    }

    private static async Task<StoreResult<byte[]>> RepeatAsync(Func<Task<StoreResult<byte[]>>> read, int rounds)
    {
        StoreResult<byte[]> result = await read();
        for (int round = 1; round < rounds && result.IsUnreadable; round++)
            result = await read();
        return result;
    }
}

/// <param name="Intact">The newest earlier point that can be read.</param>
internal sealed record UnreadablePoint(long Number, string Error, BackupPoint Intact)
{
    public string Advice =>
        $"backup point {Number} is listed, but cannot be read ({Error.TrimEnd('.')}). Wait for the store, or add "
        + $"--point {Intact.Number}, which loses what was written after {Intact.Time:u}";
}
