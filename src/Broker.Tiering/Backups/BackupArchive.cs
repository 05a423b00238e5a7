using System.Globalization;
using System.Runtime.CompilerServices;
using Broker.Model;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Backups;

/// <summary>
/// The backup points and their objects under <c>backup/</c> of a store. Thread-safe. A failure of the store is a
/// <see cref="StoreException"/>, and a missing or corrupt object a <see cref="BackupException"/>.
/// </summary>
internal sealed class BackupArchive(IObjectStore store)
{
    private const string Points = "backup/points/";

    /// <summary>Bounds the requests to a store that delivers nothing. By default, fewer points are kept.</summary>
    private const int MaxUnreadable = 512;

    public IObjectStore Store => store;

    public PackCache? Packs { get; init; }

    public static string KeyOf(long point) => string.Create(CultureInfo.InvariantCulture, $"{Points}{point:D12}");

    /// <summary>Ascending.</summary>
    public Task<List<(long Number, DateTimeOffset Written)>> ListPointsAsync(CancellationToken cancellation) =>
        ListNumbersAsync(Points, cancellation);

    public async Task<List<(long Number, DateTimeOffset Written)>> ListNumbersAsync(
        string prefix, CancellationToken cancellation)
    {
        List<(long, DateTimeOffset)> points = [];
        foreach (ObjectInfo each in (await store.ListAllAsync(prefix, cancellation)).OrThrow())
        {
            if (long.TryParse(each.Key[prefix.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out long n))
                points.Add((n, each.Modified));
        }

        return points;
    }

    /// <summary>0 if there is no point.</summary>
    public async Task<long> LatestNumberAsync(CancellationToken cancellation) =>
        await ListPointsAsync(cancellation) is [.., var latest] ? latest.Number : 0;

    /// <summary>Null if the point is missing or corrupt.</summary>
    public async Task<BackupPoint?> FindPointAsync(long number, CancellationToken cancellation)
    {
        StoreResult<byte[]> read = await store.GetAsync(KeyOf(number), cancellation);
        return read.Status == StoreStatus.NotFound ? null : PointCodec.Decode(read.OrThrow(), NameOf(KeyOf(number)));
    }

    /// <summary>The latest point that is not corrupt; null if there is none.</summary>
    public async Task<BackupPoint?> FindReadableAsync(CancellationToken cancellation)
    {
        BackupPoint? point = null;
        foreach ((long number, _) in Enumerable.Reverse(await ListPointsAsync(cancellation)))
            point ??= await FindPointAsync(number, cancellation);
        return point;
    }

    /// <summary>Like <see cref="FindReadableAsync"/>, but skips the points that the store cannot deliver.</summary>
    public async Task<BackupPoint?> FindDeliveredAsync(CancellationToken cancellation)
    {
        long[] numbers = [.. (await ListPointsAsync(cancellation)).Select(each => each.Number).Reverse()];
        await foreach (long number in SkipUnreadableAsync(numbers, cancellation))
        {
            if (await FindPointAsync(number, cancellation) is { } point)
                return point;
        }

        return numbers is [] ? null : await FindReadableAsync(cancellation);
    }

    /// <summary>Those of the points that the store delivers, in order. It tries the first one alone.</summary>
    public async IAsyncEnumerable<long> SkipUnreadableAsync(
        IReadOnlyList<long> numbers, [EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach (long[] some in numbers.Take(1).Chunk(1).Concat(numbers.Take(MaxUnreadable).Skip(1).Chunk(16)))
        {
            Task<StoreResult<byte[]>>[] probes =
                [.. some.Select(each => store.WithoutLongRetries.GetRangeAsync(KeyOf(each), 0, 1, cancellation))];
            foreach ((long number, Task<StoreResult<byte[]>> probe) in some.Zip(probes))
            {
                if (!(await probe).IsUnreadable)
                    yield return number;
            }
        }
    }

    /// <param name="number">Null for the latest point.</param>
    public async Task<BackupPoint> ReadPointAsync(long? number, CancellationToken cancellation)
    {
        long wanted = number ?? await LatestNumberAsync(cancellation);
        if (number is null && wanted == 0)
        {
            throw new BackupException(
                $"{store.Url} has no backup point. Check remote.storage.url; a cluster writes its first point within "
                + "backup.interval.ms of its start.");
        }

        return await FindPointAsync(wanted, cancellation) ?? throw new BackupException(
            $"Backup point {NameOf(KeyOf(wanted))} is missing or corrupt. Choose another one with --point; "
            + "'broker backup list' shows them.");
    }

    /// <summary>Fails if another point has this number.</summary>
    public async Task WritePointAsync(BackupPoint point, CancellationToken cancellation) =>
        (await store.CreateAsync(KeyOf(point.Number), PointCodec.Encode(point), cancellation)).ThrowIfFailed();

    /// <param name="bytes">Must not be changed afterwards.</param>
    public async Task<BackupObject> WriteAsync(
        long point, Guid id, ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        var stored = new BackupObject(point, id, bytes.Length, Crc32C.Compute(bytes.Span));
        (await store.PutAsync(stored.Key, bytes, cancellation)).ThrowIfFailed();
        return stored;
    }

    public async Task<byte[]> ReadAsync(BackupObject stored, CancellationToken cancellation)
    {
        StoreResult<byte[]> read = await (
            Packs?.Covers(stored) == true ? Packs.ReadAsync(stored, cancellation)
            : stored.Position is { } position ? store.GetRangeAsync(stored.Key, position, stored.Length, cancellation)
            : store.GetAsync(stored.Key, cancellation));
        if (read.Status == StoreStatus.NotFound)
            throw new BackupException($"Backup object {NameOf(stored.Key)} is missing.") { IsLoss = true };

        byte[] bytes = read.OrThrow();
        return bytes.Length == stored.Length && Crc32C.Compute(bytes) == stored.Checksum
            ? bytes
            : throw new BackupException($"Backup object {NameOf(stored.Name)} is corrupt.") { IsLoss = true };
    }

    public async Task<PartitionSnapshot> ReadSnapshotAsync(PartitionBackup partition, CancellationToken cancellation) =>
        PartitionSnapshot.Decode(
            partition.SnapshotObject is { } stored ? await ReadAsync(stored, cancellation) : partition.Snapshot)
        ?? throw new BackupException($"The snapshot of {partition.Id} has an unsupported format: upgrade.");

    /// <summary>Reads an object that holds one point number; 0 if it is missing or corrupt.</summary>
    public async Task<long> ReadMarkAsync(string key, CancellationToken cancellation)
    {
        using BinaryReader? reader = await FindSealedAsync(key, cancellation);
        return reader?.ReadInt64() ?? 0;
    }

    public async Task WriteMarkAsync(string key, long point, CancellationToken cancellation) =>
        (await store.PutAsync(key, BinaryFields.Seal(writer => writer.Write(point)), cancellation)).ThrowIfFailed();

    /// <summary>Null if the object is missing or corrupt.</summary>
    public async Task<BinaryReader?> FindSealedAsync(string key, CancellationToken cancellation)
    {
        StoreResult<byte[]> read = await store.GetAsync(key, cancellation);
        return read.Status == StoreStatus.NotFound ? null : BinaryFields.Unseal(read.OrThrow(), NameOf(key));
    }

    public string NameOf(string key) => $"{store.Url}/{key}";
}
