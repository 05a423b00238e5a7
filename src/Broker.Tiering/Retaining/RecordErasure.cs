using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Partitions.Remote;
using Broker.Storage;
using Broker.Tiering.Backups;
using Broker.Tiering.Manifests;
using Broker.Tiering.Objects;
using Broker.Tiering.Restoring;
using Broker.Tiering.Uploads;

namespace Broker.Tiering.Retaining;

/// <summary>
/// Erases the batches before the log start of partitions that remain (docs/design/disaster-recovery.md). Call
/// <see cref="RewriteAsync"/>, prune up to its point, and then call <see cref="FinishAsync"/>.
/// </summary>
internal sealed class RecordErasure(BackupArchive archive, BrokerOptions options, TimeProvider time)
{
    /// <summary>The last point for which the brokers rewrite objects.</summary>
    public const string Key = "backup/erasing";

    private const int MaxPoints = 20;

    private readonly ManifestPages _pages = new(archive.Store);

    // As of the first point after the request. Retention may move them further meanwhile.
    private readonly Dictionary<PartitionId, Offset> _starts = [];

    /// <summary>Why a pin prevents the erasure, as far as the latest point shows; null if none does.</summary>
    public async Task<string?> CheckPinsAsync(BackupPoint latest, CancellationToken cancellation)
    {
        if (await new PointPins(archive).ListAsync(cancellation) is not { Count: > 0 } pins)
            return null;

        await ReadStartsAsync(latest, cancellation);
        return await CheckKeptAsync(latest, pins, cancellation);
    }

    /// <summary>Asks the running cluster for a point that needs no deleted records, and waits for it.</summary>
    /// <exception cref="BackupException">Deleted records would remain after a prune up to that point.</exception>
    public async Task<BackupPoint> RewriteAsync(CancellationToken cancellation)
    {
        BackupPoint point = await archive.ReadPointAsync(null, cancellation);

        // The next point may be in flight. The second rewrites the chunks, and the third the packs that held them.
        long last = point.Number + MaxPoints;
        await archive.WriteMarkAsync(Key, last, cancellation);
        point = await WaitForAsync(await archive.LatestNumberAsync(cancellation) + 2, cancellation);
        await ReadStartsAsync(point, cancellation);
        do
        {
            point = await WaitForAsync(point.Number + 1, cancellation);
        }
        while (point.Number < last && await ListsDeletedAsync(AffectedIn(point), cancellation));

        (await archive.Store.DeleteAsync(Key, cancellation)).ThrowIfFailed();
        return await CheckAsync(point, cancellation) is { } obstacle ? throw new BackupException(obstacle) : point;
    }

    /// <summary>Deletes tiered objects, and returns the partitions that still have deleted records.</summary>
    public async Task<List<PartitionId>> FinishAsync(BackupPoint oldest, CancellationToken cancellation)
    {
        // A point may have been pinned since the check.
        HashSet<PartitionId> pinned = [];
        foreach ((long number, _) in await archive.ListPointsAsync(cancellation))
        {
            if (number < oldest.Number)
                pinned.UnionWith((await archive.FindPointAsync(number, cancellation) ?? oldest).Partitions.Keys);
        }

        List<PartitionId> left = [];
        foreach (PartitionBackup backup in AffectedIn(oldest))
        {
            PartitionSnapshot snapshot = await archive.ReadSnapshotAsync(backup, cancellation);
            if (pinned.Contains(backup.Id) || !await TryDeleteTieredAsync(backup.Id, snapshot.Manifest, cancellation))
                left.Add(backup.Id);
        }

        return left;
    }

    private async Task ReadStartsAsync(BackupPoint point, CancellationToken cancellation)
    {
        _starts.Clear();
        foreach (PartitionBackup backup in point.Partitions.Values)
        {
            if ((await archive.ReadSnapshotAsync(backup, cancellation)).Base.LogStartOffset is { Value: > 0 } start)
                _starts[backup.Id] = start;
        }
    }

    private async Task<string?> CheckAsync(BackupPoint point, CancellationToken cancellation)
    {
        (_, long[] kept) = await BackupErasure.PlanAsync(archive, point, cancellation);
        if (await CheckKeptAsync(point, kept, cancellation) is { } obstacle)
            return obstacle;

        List<PartitionId> left = [];
        foreach (PartitionBackup backup in AffectedIn(point))
        {
            if (await ListsDeletedAsync([backup], cancellation) || await SegmentHasDeletedAsync(backup, cancellation))
                left.Add(backup.Id);
        }

        return left is [] ? null
            : "Nothing was deleted: compacted segments or tiered objects still have deleted records of "
                + $"{CarriedCuts.Describe(point.DecodeImage(), left)}. Wait for compaction and retention and repeat "
                + "the command, or omit --deleted-records to prune the points anyway.";
    }

    private async Task<string?> CheckKeptAsync(BackupPoint latest, IEnumerable<long> kept, CancellationToken token)
    {
        List<long> points = [];
        HashSet<PartitionId> held = [];
        foreach (long number in kept.Order())
        {
            BackupPoint point = await archive.FindPointAsync(number, token) ?? latest;
            PartitionId[] ids = [.. AffectedIn(latest).Select(each => each.Id).Where(point.Partitions.ContainsKey)];
            held.UnionWith(ids);
            if (ids.Length > 0)
                points.Add(number);
        }

        return points is [] ? null
            : $"Nothing was deleted: deleted records of {CarriedCuts.Describe(latest.DecodeImage(), held)} may stay in "
                + $"these pinned points: {string.Join(", ", points)}. Run 'broker backup unpin --point {points[0]}', "
                + "or wait for the topic restore that uses the point, and repeat the command.";
    }

    private IEnumerable<PartitionBackup> AffectedIn(BackupPoint point) =>
        point.Partitions.Values.Where(each => _starts.ContainsKey(each.Id));

    private async Task<BackupPoint> WaitForAsync(long number, CancellationToken cancellation)
    {
        (long began, TimeSpan interval) = (time.GetTimestamp(), options.Backup.Interval);
        while (await archive.LatestNumberAsync(cancellation) < number)
        {
            if (time.GetElapsedTime(began) > (3 * interval) + TimeSpan.FromMinutes(1))
            {
                throw new BackupException(
                    $"The cluster has not written backup point {number}, so nothing was deleted. Erasing records needs "
                    + "a running cluster: check 'broker cluster health'.");
            }

            await Task.Delay(interval / 10, time, cancellation);
        }

        return await archive.ReadPointAsync(null, cancellation);
    }

    private async Task<bool> ListsDeletedAsync(IEnumerable<PartitionBackup> backups, CancellationToken cancellation)
    {
        foreach (PartitionBackup backup in backups)
        {
            if ((await archive.ReadSnapshotAsync(backup, cancellation)).Manifest is { } manifest
                && (await _pages.FindAsync(backup.Id, manifest, manifest.Start, cancellation))?.First
                    < _starts[backup.Id])
            {
                return true;
            }
        }

        return false;
    }

    // A compacted segment is copied as a whole.
    private async Task<bool> SegmentHasDeletedAsync(PartitionBackup backup, CancellationToken cancellation) =>
        LogPiece.Of(backup) is [{ IsCompacted: true } first, ..]
        && first.EntriesIn(await archive.ReadAsync(first.Object, cancellation))
            .Any(entry => entry.Kind == EntryKind.Data && entry.NextOffset <= _starts[backup.Id]);

    private async Task<bool> TryDeleteTieredAsync(PartitionId id, RemoteManifest? manifest, CancellationToken token)
    {
        if (manifest is null)
            return true;

        List<long> straddling = await ListDeletedAsync(id, token).Where(each => each.Next > manifest.Start)
            .Select(Garbage.IdOf).ToListAsync(token);
        var due = new Garbage([.. straddling.Order()])
        {
            Lineage = manifest.Lineage,
            Version = manifest.Version,
            Start = manifest.Start,
        };
        await new GarbageCollector(archive.Store, _pages).SweepAsync(id, manifest, due, token);
        return !await ListDeletedAsync(id, token).AnyAsync(token);
    }

    private IAsyncEnumerable<RemoteEntry> ListDeletedAsync(PartitionId id, CancellationToken cancellation) =>
        archive.Store.ListPagesAsync(RemoteKeys.PrefixOf(id), cancellation)
            .SelectMany(page => page.Select(each => RemoteKeys.Parse(each.Key)).OfType<RemoteEntry>())
            .Where(each => each.First < _starts[id] && !each.IsPage);
}
