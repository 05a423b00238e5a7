using Broker.Model;
using Broker.Storage;
using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Sites;

/// <summary>
/// Decides what becomes of a retired data directory: it serves again if its switch is undone, is erased after a
/// switch if the backup has all its records, and is otherwise kept for a rescue. One call at a time.
/// </summary>
internal sealed class Retirement(SiteLog log, HostReports reports, SiteDirectory directory, TimeProvider time)
{
    /// <summary>A new site that has not formed its cluster in this time, and restores nothing, never will.</summary>
    public static readonly TimeSpan PromotionTimeout = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan PresenceInterval = TimeSpan.FromSeconds(30);

    private ClusterId? _cluster;
    private (long Number, Comparison? Found, bool IsPlanned)? _known;
    private (string Problem, long At)? _missing;
    private (ClusterId Successor, long Since) _waiting;
    private long _lookedAt = time.GetTimestamp();

    /// <summary>Returns why the directory is kept; null if it was erased.</summary>
    public async Task<HostProblem?> StepAsync(SiteRecord? record, CancellationToken stop)
    {
        ClusterId cluster = _cluster ??= directory.PeekCluster();
        if (record is { CanBeUndone: true } && record.Replaces(cluster))
        {
            await UndoIfDueAsync(record, stop);
            return new($"it serves again if the switch to site '{record.Site}' is undone; see 'broker site cancel'");
        }

        if (record is null)
            return new($"it has retired, but {log.Store.Url} has no site log. Check remote.storage.url and any mount");

        // The move has ended, so the host can no longer be resumed.
        if (directory.StoppedBy is { } stopped && record.Number > stopped.Number)
            directory.Retire(record);
        if (_known?.Number != record.Number)
            _known = await CompareAsync(record, cluster, stop);
        if (_known is { Found: { } found } known)
        {
            if (!found.HasFoundAll || !known.IsPlanned)
                return new($"it has retired, and {found.Summary}. {found.Remedy}", RefusalReason.NeedsRescue);
            if (await FindObjectionAsync(record, cluster, stop) is { } objection)
                return new(objection);
        }

        directory.Erase();
        return null;
    }

    /// <summary>The comparison is null if the directory has no records of its own.</summary>
    private async Task<(long Number, Comparison? Found, bool IsPlanned)> CompareAsync(
        SiteRecord record, ClusterId cluster, CancellationToken stop)
    {
        if (cluster.IsEmpty || directory.IsErasing || await log.HasNeverServedAsync(cluster, stop))
            return (record.Number, null, false);

        Takeover? end = await log.FindEndAsync(cluster, stop);
        Comparison found;
        try
        {
            found = await new RetiredLogs(log, directory, cluster).CompareAsync(end, stop);
        }
        catch (StorageException failure)
        {
            found = new(cluster, directory.Broker) { Doubt = failure.Message.TrimEnd('.') };
        }

        // A concurrent 'broker site rejoin' leaves no result to publish.
        if (!directory.IsErasing && directory.IsRetired)
            await new Comparisons(log.Store).WriteAsync(directory.SiteName, found, stop);
        return (record.Number, found, end is { IsPlanned: true });
    }

    /// <summary>The old logs stay until the new site has a backup of its own, with all its objects.</summary>
    private async Task<string?> FindObjectionAsync(SiteRecord record, ClusterId cluster, CancellationToken stop)
    {
        if (_missing is { } missing && time.GetElapsedTime(missing.At) < PresenceInterval)
            return missing.Problem;
        if (await new BackupArchive(log.Store).FindReadableAsync(stop) is not { IsComplete: true } latest
            || latest.Cluster.Root() != record.Cluster.Root())
        {
            return $"it has retired, and becomes a standby after the first backup point of site '{record.Site}'. If "
                + "that site is lost, run 'broker site rejoin'";
        }

        if (await new RetiredLogs(log, directory, cluster).FindMissingObjectAsync(latest, stop) is not { } lack)
            return null;
        _missing = (
            $"it has retired, and keeps its logs, because {lack}. Run 'broker backup verify'. To give those records "
                + "up, run 'broker site rejoin --yes --accept-data-loss'",
            time.GetTimestamp());
        return _missing.Value.Problem;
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
