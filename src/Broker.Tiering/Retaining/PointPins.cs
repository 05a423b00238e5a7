using System.Globalization;
using Broker.Metadata;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Retaining;

// A pin is a copy of its point. Pinning writes it and then looks for the point; deleting removes the point and then
// looks for a pin. So at least one of them notices the other, before any data is deleted.

/// <summary>The points that stay until an operator unpins them. Throws if the store fails.</summary>
internal sealed class PointPins(BackupArchive archive)
{
    public const int MaxPins = 100;

    private const string Prefix = "backup/pins/";
    private const int Width = 8;

    public async Task<HashSet<long>> ListAsync(CancellationToken cancellation) =>
        [.. (await archive.ListNumbersAsync(Prefix, cancellation)).Select(each => each.Number)];

    /// <exception cref="BackupException">The point is gone, or the cluster would ignore the pin.</exception>
    public async Task PinAsync(BackupPoint point, CancellationToken cancellation)
    {
        if ((await archive.ReadPointAsync(null, cancellation)).DecodeImage().Level < FeatureLevel.VerifiedBackups)
        {
            throw new BackupException(
                $"Pins need feature level {FeatureLevel.VerifiedBackups}. Run 'broker cluster finalize', and wait for "
                + "the next backup point.");
        }

        if (await ListAsync(cancellation) is { Count: >= MaxPins } pinned && !pinned.Contains(point.Number))
            throw new BackupException($"{MaxPins} points are pinned already. Unpin one with 'broker backup unpin'.");

        (await archive.Store.PutAsync(KeyOf(point.Number), PointCodec.Encode(point), cancellation)).ThrowIfFailed();
        if (await archive.FindPointAsync(point.Number, cancellation) is null)
        {
            await UnpinAsync(point.Number, cancellation);
            throw new BackupException($"Backup point {point.Number} has just expired. Choose another one.");
        }
    }

    public async Task UnpinAsync(long number, CancellationToken cancellation) =>
        (await archive.Store.DeleteAsync(KeyOf(number), cancellation)).ThrowIfFailed();

    /// <summary>Deletes points unless they are pinned, and returns all that remain, ascending.</summary>
    public async Task<long[]> DeleteUnpinnedAsync(IEnumerable<long> points, CancellationToken cancellation)
    {
        IObjectStore store = archive.Store;
        await Concurrently.ForEachAsync(
            [.. points.Except(await ListAsync(cancellation))], Width,
            async number => (await store.DeleteAsync(BackupArchive.KeyOf(number), cancellation)).ThrowIfFailed());

        SortedSet<long> left = [.. (await archive.ListPointsAsync(cancellation)).Select(each => each.Number)];
        foreach (long number in (await ListAsync(cancellation)).Where(left.Add))
        {
            byte[] copy = (await store.GetAsync(KeyOf(number), cancellation)).OrThrow();
            (await store.CreateAsync(BackupArchive.KeyOf(number), copy, cancellation)).ThrowIfFailed();
        }

        return [.. left];
    }

    private static string KeyOf(long number) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{number:D12}");
}
