using System.Globalization;
using System.Runtime.CompilerServices;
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

    /// <summary>The records of one switch.</summary>
    private const int MaxUnreadable = 5;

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

    /// <summary>
    /// The newest record, for an operation that replaces the active site whatever that says. If it is unreadable, the
    /// one before stands in for it under its number.
    /// </summary>
    public async Task<(SiteRecord? Record, bool IsExact)> LatestAfterLossAsync(CancellationToken cancellation)
    {
        List<(long Number, DateTimeOffset)> kept = await _archive.ListNumbersAsync(Records, cancellation);
        foreach ((long number, _) in Enumerable.Reverse(kept).Take(MaxUnreadable))
        {
            StoreResult<byte[]> read = await store.WithoutLongRetries.GetAsync(KeyOf(number), cancellation);
            if (!read.IsUnreadable)
            {
                SiteRecord record = SiteRecord.Decode(read.OrThrow(), _archive.NameOf(KeyOf(number)));
                return (record with { Number = kept[^1].Number }, number == kept[^1].Number);
            }
        }

        return (await LatestAsync(null, cancellation), true);
    }

    /// <summary>
    /// The takeover that replaced a cluster; null if there is none, or it is no longer kept. If a later takeover went
    /// back to an older point, the result has that point, because the cluster's disks then hold lost records. It
    /// accepts a loss if any later takeover did.
    /// </summary>
    /// <param name="skipsUnreadable">For an operator's command, which must work while a lost region is down.</param>
    public async Task<Takeover?> FindEndAsync(
        ClusterId cluster, CancellationToken cancellation, bool skipsUnreadable = false)
    {
        (Takeover? oldest, bool acceptsLoss) = (null, false);
        await foreach (SiteRecord record in ReadBackwardsAsync(skipsUnreadable ? MaxUnreadable : 0, cancellation))
        {
            if (record.Replaces(cluster))
            {
                Takeover end = oldest?.Restore.Point < record.Takeover!.Restore.Point ? oldest : record.Takeover;
                return end with { AcceptsLoss = acceptsLoss || record.Takeover.AcceptsLoss };
            }

            if (record.RoleOf(cluster) != SiteRole.Retired)
                break;
            if (record is { Phase: SitePhase.Promoting, Takeover: { } later })
            {
                oldest = oldest?.Restore.Point < later.Restore.Point ? oldest : later;
                acceptsLoss |= later.AcceptsLoss;
            }
        }

        return null;
    }

    /// <summary>Whether a cluster has ended in its provisional promotion, so that it never served a client.</summary>
    public async Task<bool> HasNeverServedAsync(ClusterId cluster, CancellationToken cancellation) =>
        await FindLastOfAsync(cluster, cancellation) is { CanBeUndone: true };

    /// <summary>Makes the predecessor of a provisional promotion active. Null if another record came first.</summary>
    public async Task<SiteRecord?> TryUndoAsync(
        SiteRecord promoting, string reason, DateTimeOffset now, CancellationToken cancellation)
    {
        Takeover takeover = promoting.Takeover!;
        SiteRecord former = await FindLastOfAsync(takeover.FromCluster, cancellation)
            ?? throw new BackupException($"{store.Url} lacks the last record of site '{takeover.FromSite}'.");

        // The generation stays taken, because a host may still be in this promotion.
        await new RestoreLog(store).AbandonAsync(takeover.Restore, cancellation);
        SiteRecord next = (former with { Number = promoting.Number }).Next(SitePhase.Active, now, reason);
        return await TryAppendAsync(next, cancellation) ? next : null;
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
        StoreClaim? claim = await StoreOwnership.ReadAfterLossAsync(store, long.MaxValue, cancellation);
        int last = await new RestoreLog(store).LatestGenerationAsync(cancellation);
        int generation = 1 + Math.Max(last, current.Takeover?.Restore.Generation ?? 0);
        if (generation > RestorePlan.MaxGeneration)
            throw new BackupException($"A cluster can be restored or change its site {generation - 1} times.");
        var cluster = ClusterId.New(random);
        return new RestoreRecord(generation, cluster, now, "", point.Number, target.Brokers, target.Voters)
        {
            FormerClaim = claim?.Generation ?? 0,
            IsPromotion = true,
            Floor = current.Takeover?.Restore.Floor ?? 0,
        }.WithHosts(target.Profiles);
    }

    /// <summary>Retires the cluster of the current record. Null if another record has come first.</summary>
    public async Task<SiteRecord?> TryTransferAsync(
        SiteRecord current, string site, Takeover takeover, BackupPoint point, CancellationToken cancellation)
    {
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
        while ((await LatestAfterLossAsync(cancellation)).Record is { } current
            && plan.Record.Generation > (current.Takeover?.Restore.Generation ?? 0))
        {
            var takeover = new Takeover(current.Site, current.Cluster, IsPlanned: false, plan.Record);
            await TryTransferAsync(current, site, takeover, plan.Point, cancellation);
        }
    }

    /// <summary>Release 1.4.0 keeps no point for most switches. Call it while that has not expired.</summary>
    public async Task EnsurePointIsKeptAsync(Takeover takeover, CancellationToken cancellation)
    {
        if ((await store.HeadAsync(KeyOf(takeover), cancellation)).Status == StoreStatus.NotFound
            && await FindPointAsync(takeover, cancellation) is { } point)
        {
            await KeepPointAsync(takeover, point, cancellation);
        }
    }

    /// <summary>The point that a takeover restored, or null if it is lost. Its objects may be gone.</summary>
    public async Task<BackupPoint?> FindPointAsync(Takeover takeover, CancellationToken cancellation)
    {
        StoreResult<byte[]> read = await store.GetAsync(KeyOf(takeover), cancellation);
        return read.Status == StoreStatus.NotFound
            ? await _archive.FindPointAsync(takeover.Restore.Point!.Value, cancellation)
            : PointCodec.Decode(read.OrThrow(), _archive.NameOf(KeyOf(takeover)));
    }

    /// <inheritdoc cref="FindPointAsync"/>
    /// <exception cref="BackupException">It is lost.</exception>
    public async Task<BackupPoint> ReadPointAsync(Takeover takeover, CancellationToken cancellation) =>
        await FindPointAsync(takeover, cancellation)
        ?? throw new BackupException($"{_archive.NameOf(KeyOf(takeover))} is missing or corrupt.");

    private static string KeyOf(long number) => string.Create(CultureInfo.InvariantCulture, $"{Records}{number:D12}");

    private static string KeyOf(Takeover takeover) => $"sites/points/{takeover.Restore.Cluster.Value:N}";

    /// <summary>A retired host and a rescue need the ends of the partitions, long after the point expires.</summary>
    private async Task KeepPointAsync(Takeover takeover, BackupPoint point, CancellationToken cancellation) =>
        (await store.PutAsync(KeyOf(takeover), PointCodec.Encode(point), cancellation)).ThrowIfFailed();

    private async Task<SiteRecord?> FindLastOfAsync(ClusterId cluster, CancellationToken cancellation)
    {
        await foreach (SiteRecord record in ReadBackwardsAsync(0, cancellation))
        {
            if (record.RoleOf(cluster) != SiteRole.Retired)
                return record;
        }

        return null;
    }

    private async IAsyncEnumerable<SiteRecord> ReadBackwardsAsync(
        int skippable, [EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach ((long number, _) in Enumerable.Reverse(await _archive.ListNumbersAsync(Records, cancellation)))
        {
            StoreResult<byte[]> read =
                await (skippable > 0 ? store.WithoutLongRetries : store).GetAsync(KeyOf(number), cancellation);
            if (!read.IsUnreadable || skippable-- <= 0)
                yield return SiteRecord.Decode(read.OrThrow(), _archive.NameOf(KeyOf(number)));
        }
    }

    private async Task<SiteRecord> ReadAsync(long number, CancellationToken cancellation) => SiteRecord.Decode(
        (await store.GetAsync(KeyOf(number), cancellation)).OrThrow(), _archive.NameOf(KeyOf(number)));
}
