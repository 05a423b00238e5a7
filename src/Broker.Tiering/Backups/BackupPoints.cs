using Broker.Metadata;
using Broker.Protocol.Admin.Restoring;
using Broker.Tiering.Retaining;

namespace Broker.Tiering.Backups;

/// <summary>Lists, pins and unpins the points of a store, for a broker or a command. Thread-safe.</summary>
internal class BackupPoints(BackupArchive archive)
{
    protected BackupArchive Archive => archive;

    protected PointPins Pins { get; } = new(archive);

    public static BackupSummary Summarize(BackupPoint point, ClusterImage image) =>
        new(point.Number, point.Time, point.Cluster.ToString())
        {
            Topics = image.Topics.Count,
            Partitions = image.Topics.Values.Sum(topic => topic.Partitions.Count),
            Users = image.Access.Credentials.DistinctBy(each => each.User).Count(),
            Acls = image.Access.Acls.Count,
            Quotas = image.Access.Quotas.Count,
            OpenTransactions = point.Partitions.Values.SelectMany(each => each.OpenProducers).Distinct().Count(),
            UntieredBytes = point.Partitions.Values.Sum(each => each.Bytes),
            LastComplete = point.LastComplete,
            IsUnproven = point.IsUnproven,
            Carried =
            [
                .. point.Carried.Select(each =>
                    new CarriedPartition(CarriedCuts.NameOf(image, each.Key).Topic, each.Key.Index, each.Value)),
            ],
        };

    public async Task<BackupListing> ListAsync(ListBackupsRequest request, CancellationToken cancellation)
    {
        List<(long Number, DateTimeOffset Written)> points = await archive.ListPointsAsync(cancellation);
        HashSet<long> pinned = await Pins.ListAsync(cancellation);
        ListedBackup[] listed =
            [.. points.Select(each => new ListedBackup(each.Number, each.Written, pinned.Contains(each.Number)))];
        try
        {
            BackupPoint point =
                await archive.ReadPointAsync(request.Point ?? listed.LastOrDefault()?.Number, cancellation);
            return new(listed, Summarize(point, point.DecodeImage()), null);
        }
        catch (IOException failure)
        {
            return new(listed, null, failure.Message);
        }
    }

    public async Task<BackupPin> PinAsync(PinBackupRequest request, CancellationToken cancellation)
    {
        if (request.IsPinned)
        {
            BackupPoint point = await archive.ReadPointAsync(request.Point, cancellation);
            await (request.ValidateOnly
                ? Pins.RequireSpaceAsync(point.Number, cancellation)
                : Pins.PinAsync(point, cancellation));
            return new(point.Number, point.Time);
        }

        if (request.Point is not { } number || !(await Pins.ListAsync(cancellation)).Contains(number))
            throw new BackupException($"Backup point {request.Point} is not pinned; see 'broker backup list'.");
        if (!request.ValidateOnly)
            await Pins.UnpinAsync(number, cancellation);
        return new(number, null);
    }
}
