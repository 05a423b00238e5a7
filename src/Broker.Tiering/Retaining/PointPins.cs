using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Retaining;

// A pin is a copy of its point. Pinning writes it and then looks for the point; deleting removes the point and then
// looks for a pin. So at least one of them notices the other, before any data is deleted.

/// <summary>The points that an operator has pinned, or a topic restore holds. Throws if the store fails.</summary>
internal sealed class PointPins(BackupArchive archive)
{
    public const int MaxPins = 100;

    private const string Prefix = "backup/pins/";
    private const string Holds = "backup/holds/";
    private const int Width = 8;

    /// <summary>A restore whose topic has not appeared by then has failed to start.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromHours(1);

    private readonly SupersededPoints _superseded = new(archive);

    /// <summary>Includes the <see cref="SupersededPoints"/>.</summary>
    public async Task<HashSet<long>> ListAsync(CancellationToken cancellation) =>
        [.. await ListOwnAsync(cancellation), .. await _superseded.ListAsync(0, cancellation)];

    /// <exception cref="BackupException">The point is gone, or the cluster would ignore the pin.</exception>
    public async Task PinAsync(BackupPoint point, CancellationToken cancellation)
    {
        await RequireSpaceAsync(point.Number, cancellation);
        await CopyAsync(point, KeyOf(point.Number), cancellation);
    }

    /// <summary>Throws if the point cannot be pinned.</summary>
    public async Task RequireSpaceAsync(long point, CancellationToken cancellation)
    {
        if (await ListOwnAsync(cancellation) is { Length: >= MaxPins } pinned && !pinned.Contains(point))
            throw new BackupException($"{MaxPins} points are pinned already. Unpin one with 'broker backup unpin'.");
    }

    /// <summary>Keeps a point until a restore has ended. Call it before the new topic is created.</summary>
    /// <exception cref="BackupException">The point is gone.</exception>
    public Task HoldAsync(BackupPoint point, TopicId topic, CancellationToken cancellation) => CopyAsync(
        point, string.Create(CultureInfo.InvariantCulture, $"{Holds}{point.Number}-{topic.Value:N}"), cancellation);

    /// <summary>The holds, each with whether its restore may still run, according to a point of any age.</summary>
    public async Task<(long Point, string Key, bool IsNeeded)[]> ListHoldsAsync(
        BackupPoint asOf, CancellationToken cancellation)
    {
        if (await ListHoldsAsync(cancellation) is not [_, ..] holds)
            return [];

        ClusterImage image = asOf.DecodeImage();
        ObjectInfo written = (await archive.Store.HeadAsync(BackupArchive.KeyOf(asOf.Number), cancellation)).OrThrow();
        return
        [
            .. from hold in holds
               let isStarting = image.FindTopic(hold.Topic) is null && !image.DeletedTopics.ContainsKey(hold.Topic)
                   && written.Modified - hold.Copy.Modified < StartTimeout
               select (hold.Point, hold.Copy.Key, isStarting || image.TopicRestores.ContainsKey(hold.Topic)),
        ];
    }

    public async Task UnpinAsync(long number, CancellationToken cancellation)
    {
        (await archive.Store.DeleteAsync(KeyOf(number), cancellation)).ThrowIfFailed();
        await _superseded.UnpinAsync(number, cancellation);
    }

    /// <summary>Deletes points unless they are pinned or held, and returns all that remain, ascending.</summary>
    public async Task<long[]> DeleteUnpinnedAsync(
        IEnumerable<long> points, BackupPoint latest, CancellationToken cancellation)
    {
        IObjectStore store = archive.Store;
        foreach (var ended in (await ListHoldsAsync(latest, cancellation)).Where(hold => !hold.IsNeeded))
            (await store.DeleteAsync(ended.Key, cancellation)).ThrowIfFailed();
        points = points.Except(await _superseded.ExpireAsync(latest, cancellation));
        await Concurrently.ForEachAsync(
            [.. points.Except((await ListCopiesAsync(cancellation)).Select(each => each.Point))], Width,
            async number => (await store.DeleteAsync(BackupArchive.KeyOf(number), cancellation)).ThrowIfFailed());

        SortedSet<long> left = [.. (await archive.ListPointsAsync(cancellation)).Select(each => each.Number)];
        foreach ((long number, string key) in (await ListCopiesAsync(cancellation)).Where(each => left.Add(each.Point)))
        {
            byte[] copy = (await store.GetAsync(key, cancellation)).OrThrow();
            (await store.CreateAsync(BackupArchive.KeyOf(number), copy, cancellation)).ThrowIfFailed();
        }

        return [.. left];
    }

    private static string KeyOf(long number) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{number:D12}");

    private async Task<long[]> ListOwnAsync(CancellationToken cancellation) =>
        [.. (await archive.ListNumbersAsync(Prefix, cancellation)).Select(each => each.Number)];

    private async Task CopyAsync(BackupPoint point, string key, CancellationToken cancellation)
    {
        (await archive.Store.PutAsync(key, PointCodec.Encode(point), cancellation)).ThrowIfFailed();
        if (await archive.FindPointAsync(point.Number, cancellation) is null)
        {
            (await archive.Store.DeleteAsync(key, cancellation)).ThrowIfFailed();
            throw new BackupException($"Backup point {point.Number} has just expired. Choose another one.");
        }
    }

    private async Task<(long Point, string Key)[]> ListCopiesAsync(CancellationToken cancellation) =>
    [
        .. (await ListOwnAsync(cancellation)).Select(number => (number, KeyOf(number))),
        .. (await ListHoldsAsync(cancellation)).Select(hold => (hold.Point, hold.Copy.Key)),
    ];

    private async Task<List<(long Point, TopicId Topic, ObjectInfo Copy)>> ListHoldsAsync(CancellationToken token)
    {
        List<(long, TopicId, ObjectInfo)> holds = [];
        foreach (ObjectInfo each in (await archive.Store.ListAllAsync(Holds, token)).OrThrow())
        {
            if (each.Key[Holds.Length..].Split('-') is [var point, var topic]
                && long.TryParse(point, CultureInfo.InvariantCulture, out long number)
                && Guid.TryParse(topic, out Guid id))
            {
                holds.Add((number, new TopicId(id), each));
            }
        }

        return holds;
    }
}
