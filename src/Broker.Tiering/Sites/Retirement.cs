using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Sites;

/// <summary>
/// Decides what becomes of a retired data directory: it serves again if its switch is undone, is erased once nothing in
/// it can be needed, and is otherwise kept for a rescue. One call at a time.
/// </summary>
internal sealed class Retirement(SiteLog log, HostReports reports, SiteDirectory directory, TimeProvider time)
{
    /// <summary>A new site that has not formed its cluster in this time, and restores nothing, never will.</summary>
    public static readonly TimeSpan PromotionTimeout = TimeSpan.FromMinutes(2);

    private ClusterId? _cluster;
    private (long Number, bool IsLossless, bool HasServed)? _known;
    private (ClusterId Successor, long Since) _waiting;
    private long _lookedAt = time.GetTimestamp();

    /// <summary>Returns why the directory is kept; null if it was erased.</summary>
    public async Task<HostProblem?> StepAsync(SiteRecord? record, CancellationToken stop)
    {
        ClusterId cluster = _cluster ??= directory.PeekCluster();
        if (record is { CanBeUndone: true } && record.Replaces(cluster))
        {
            await UndoIfDueAsync(record, stop);
            return new($"it serves again if the switch to site '{record.Site}' is undone");
        }

        if (record is not null && _known?.Number != record.Number)
        {
            bool hasServed = !cluster.IsEmpty && !await log.HasNeverServedAsync(cluster, stop);
            _known = (
                record.Number, !hasServed || await log.FindEndAsync(cluster, stop) is { IsLossless: true }, hasServed);
        }

        if (_known is not { IsLossless: true } known)
        {
            return new(
                "it has retired, and may have records that the active site lacks. Export them with 'broker site "
                + "rescue', and then run 'broker site rejoin'",
                RefusalReason.NeedsRescue);
        }

        // Until then, the old logs are the only second copy.
        var archive = new BackupArchive(log.Store);
        if (known.HasServed && (await archive.FindReadableAsync(stop) is not { IsComplete: true } latest
            || latest.Cluster.Root() != record!.Cluster.Root()))
        {
            return new($"it has retired, and becomes a standby after the first backup point of site '{record!.Site}'. "
                + "If that site is lost, run 'broker site rejoin'");
        }

        directory.Erase();
        return null;
    }

    private async Task<bool> IsRestoringAsync(string site, CancellationToken stop)
    {
        try
        {
            return (await reports.ReadSiteAsync(site, stop))
                .Exists(each => each is { IsCurrent: true, Reason: RefusalReason.Promoting });
        }
        catch (StoreException)
        {
            return false;
        }
    }

    private async Task UndoIfDueAsync(SiteRecord promoting, CancellationToken stop)
    {
        if (_waiting.Successor != promoting.Cluster)
            _waiting = (promoting.Cluster, time.GetTimestamp());
        if (promoting.Takeover!.AcceptsLoss || time.GetElapsedTime(_lookedAt) < HostReport.Interval)
            return;

        _lookedAt = time.GetTimestamp();
        if (await IsRestoringAsync(promoting.Site, stop))
            _waiting.Since = time.GetTimestamp();
        if (time.GetElapsedTime(_waiting.Since) < PromotionTimeout)
            return;

        string reason = $"site '{promoting.Site}' has not formed its cluster within {PromotionTimeout.TotalMinutes} "
            + "minutes; see the logs of its brokers";
        await log.TryUndoAsync(promoting, reason, time.GetUtcNow(), stop);
    }
}
