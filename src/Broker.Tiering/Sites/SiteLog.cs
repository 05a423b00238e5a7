using System.Globalization;
using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Sites;

/// <summary>
/// The changes of the active site, under <c>sites/</c> of the store. Each record is created only if its number is free,
/// so of two competing decisions, such as to cancel and to complete a switch, exactly one counts. Thread-safe.
/// </summary>
internal sealed class SiteLog(IObjectStore store)
{
    public static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>During a change of site.</summary>
    public static readonly TimeSpan FastPollInterval = TimeSpan.FromMilliseconds(100);

    private const string Records = "sites/log/";
    private const int MaxRecords = 500;

    private readonly BackupArchive _archive = new(store);

    public IObjectStore Store => store;

    /// <summary>Null if the prefix has none.</summary>
    /// <param name="known">Saves the listing if it is still the newest.</param>
    public async Task<SiteRecord?> LatestAsync(SiteRecord? known, CancellationToken cancellation)
    {
        if (known is not null && !await ExistsAsync(known.Number + 1) && await ExistsAsync(known.Number))
            return known;
        return await _archive.ListNumbersAsync(Records, cancellation) is [.., var latest]
            ? await ReadAsync(latest.Number, cancellation)
            : null;

        async Task<bool> ExistsAsync(long number)
        {
            StoreResult<ObjectInfo> found = await store.HeadAsync(KeyOf(number), cancellation);
            if (found.Status != StoreStatus.NotFound)
                found.Outcome.ThrowIfFailed();
            return found.IsOk;
        }
    }

    /// <summary>The takeover that replaced a cluster; null if there is none, or it is no longer kept.</summary>
    public async Task<Takeover?> FindEndAsync(ClusterId cluster, CancellationToken cancellation)
    {
        foreach ((long number, _) in Enumerable.Reverse(await _archive.ListNumbersAsync(Records, cancellation)))
        {
            SiteRecord record = await ReadAsync(number, cancellation);
            if (record.Replaces(cluster) || record.RoleOf(cluster) != SiteRole.Retired)
                return record.Replaces(cluster) ? record.Takeover : null;
        }

        return null;
    }

    /// <summary>False if another record has come first. After an exception, it may still take effect.</summary>
    public async Task<bool> TryAppendAsync(SiteRecord record, CancellationToken cancellation)
    {
        // The conditional write alone would let a stalled writer reuse the number of a deleted record.
        List<(long Number, DateTimeOffset)> kept = await _archive.ListNumbersAsync(Records, cancellation);
        if (kept.LastOrDefault().Number != record.Number - 1)
            return false;
        foreach ((long number, _) in kept.SkipLast(MaxRecords - 1))
        {
            if (await ReadAsync(number, cancellation) is { Phase: SitePhase.Promoting, Takeover: { } old })
                (await store.DeleteAsync(KeyOf(old), cancellation)).ThrowIfFailed();
            (await store.DeleteAsync(KeyOf(number), cancellation)).ThrowIfFailed();
        }

        StoreResult result = await store.CreateAsync(KeyOf(record.Number), record.Encode(), cancellation);
        if (result.Status != StoreStatus.AlreadyExists)
            result.ThrowIfFailed();
        return result.IsOk;
    }

    /// <summary>Fixes what the hosts of a standby site restore. Changes nothing.</summary>
    public async Task<RestoreRecord> PlanPromotionAsync(
        SiteRecord current, StandbySite target, BackupPoint point, DateTimeOffset now, Random random,
        CancellationToken cancellation)
    {
        StoreClaim? claim = (await StoreOwnership.ReadAsync(store, cancellation)).OrThrow();
        RestoreRecord? last = await new RestoreLog(store).LatestAsync(cancellation);
        int generation = 1 + Math.Max(last?.Generation ?? 0, current.Takeover?.Restore.Generation ?? 0);
        if (generation > RestorePlan.MaxGeneration)
            throw new BackupException($"A cluster can be restored or change its site {generation - 1} times.");
        return new(generation, ClusterId.New(random), now, "", point.Number, target.Brokers, target.Voters)
        {
            FormerClaim = claim?.Generation ?? 0,
            IsPromotion = true,
        };
    }

    /// <summary>Retires the cluster of the current record. Null if another record has come first.</summary>
    public async Task<SiteRecord?> TryTransferAsync(
        SiteRecord current, string site, Takeover takeover, BackupPoint point, CancellationToken cancellation)
    {
        if (!takeover.IsLossless)
            await KeepPointAsync(takeover, point, cancellation);
        SiteRecord next = current.Next(SitePhase.Promoting, takeover.Restore.Time) with
        {
            Lineage = point.DecodeImage().Lineage,
            Site = site,
            Cluster = takeover.Restore.Cluster,
            Takeover = takeover,
        };
        return await TryAppendAsync(next, cancellation) ? next : null;
    }

    /// <summary>Makes <c>broker restore</c> retire the active site, as a failover does. May be repeated.</summary>
    public async Task RecordRestoreAsync(string site, RestorePlan plan, CancellationToken cancellation)
    {
        while (await LatestAsync(null, cancellation) is { } current
            && plan.Record.Generation > (current.Takeover?.Restore.Generation ?? 0))
        {
            var takeover = new Takeover(current.Site, current.Cluster, IsSwitch: false, plan.Record);
            await TryTransferAsync(current, site, takeover, plan.Point, cancellation);
        }
    }

    /// <summary>A rescue needs the ends of the partitions, long after the point has expired.</summary>
    public async Task KeepPointAsync(Takeover takeover, BackupPoint point, CancellationToken cancellation) =>
        (await store.PutAsync(KeyOf(takeover), PointCodec.Encode(point), cancellation)).ThrowIfFailed();

    /// <summary>The point that a failover restored. Its objects may be gone.</summary>
    public async Task<BackupPoint> ReadPointAsync(Takeover failover, CancellationToken cancellation)
    {
        string name = _archive.NameOf(KeyOf(failover));
        return PointCodec.Decode((await store.GetAsync(KeyOf(failover), cancellation)).OrThrow(), name)
            ?? throw new BackupException($"{name} is corrupt.");
    }

    private static string KeyOf(long number) => string.Create(CultureInfo.InvariantCulture, $"{Records}{number:D12}");

    private static string KeyOf(Takeover failover) => $"sites/points/{failover.Restore.Cluster.Value:N}";

    private async Task<SiteRecord> ReadAsync(long number, CancellationToken cancellation) => SiteRecord.Decode(
        (await store.GetAsync(KeyOf(number), cancellation)).OrThrow(), _archive.NameOf(KeyOf(number)));
}
