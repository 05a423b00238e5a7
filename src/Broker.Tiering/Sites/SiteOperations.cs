using Broker.Metadata;
using Broker.Model;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Sites;

/// <param name="Point">Null for the latest.</param>
/// <param name="Force">Fails over although the active site is running.</param>
/// <param name="AcceptsLoss">Allows a point that is partial or unproven, or has lost objects or settings.</param>
internal sealed record FailoverRequest(string Site, long? Point, bool Force, bool AcceptsLoss)
{
    /// <summary>The operator has made sure that no client can write to the old site.</summary>
    public bool IsOldSiteStopped { get; init; }
}

/// <summary>
/// What an operator does with the sites. It needs only the store, where it records decisions that the hosts carry out.
/// So each operation can be interrupted, and repeated from any host. Failures are <see cref="IOException"/>s.
/// </summary>
internal sealed class SiteOperations(IObjectStore store, TimeProvider time, Random random)
{
    /// <summary>A running site decides on a request within this time.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Standby hosts that have just started test and report their links within this time.</summary>
    private static readonly TimeSpan LinkTestTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Most promotions are confirmed sooner.</summary>
    private static readonly TimeSpan ConfirmationNotice = TimeSpan.FromSeconds(20);

    private readonly SiteLog _log = new(store);
    private readonly BackupArchive _archive = new(store);
    private volatile Watch? _watch;

    /// <summary>Gets each record that an operation passes.</summary>
    public Action<SiteRecord>? Progress { get; init; }

    /// <summary>Gets what an operation waits for, such as the problems of promoted hosts, once each.</summary>
    public Action<string>? Waiting { get; init; }

    /// <summary>Tries an address of the site that a failover replaces. By default, none responds.</summary>
    public AddressProbe Probe { get; init; } = (_, _) => Task.FromResult(AddressState.Unknown);

    /// <summary>Asks the operator a question, and returns true for yes. Null if nobody can be asked.</summary>
    public Func<string, CancellationToken, Task<bool>>? Confirm { get; init; }

    /// <summary>Takes as long as <see cref="HostReports"/> needs to find out which hosts run.</summary>
    public async Task<SiteSurvey> SurveyAsync(CancellationToken cancellation)
    {
        for (SiteSurvey? survey = null; ;)
        {
            (SiteRecord? latest, bool isExact) = await _log.LatestAfterLossAsync(cancellation);
            SiteRecord record = latest ?? throw NoSites();
            if (survey is not null && (survey.Record.Site, survey.Record.Cluster) == (record.Site, record.Cluster))
                return survey with { Record = record, IsExact = isExact };
            survey = await SurveyAsync(record, cancellation);
        }
    }

    private async Task<SiteSurvey> SurveyAsync(SiteRecord record, CancellationToken cancellation)
    {
        List<HostReport> reports =
            await ReportsOf(record).WatchAsync((site, isLeader) => isLeader == (site == record.Site), cancellation);
        return new(
            record, reports.Find(each => each.Role == HostRole.Leader),
            StandbySite.Among(reports, record.Site), await _archive.FindDeliveredAsync(cancellation));
    }

    /// <summary>Returns once the site is active. Continues a change to that site that has begun.</summary>
    public async Task<SiteRecord> SwitchAsync(string site, CancellationToken cancellation)
    {
        for (long began = time.GetTimestamp(); ;)
        {
            SiteSurvey survey = await SurveyAsync(cancellation);
            SiteRecord record = survey.IsExact ? survey.Record : await LatestAsync(null, cancellation);
            if (!survey.IsExact || await TryReturnAsync(record, site, cancellation))
                continue;
            if ((record.IsSwitching ? record.Target : record.Site) == site)
                return await AwaitAsync(record, site, cancellation);
            if (FindSwitchProblem(survey, site) is { } problem)
            {
                bool isTesting = survey.Standbys.Any(each => each.Name == site && each.IsTestingLinks);
                if (!isTesting || time.GetElapsedTime(began) > LinkTestTimeout)
                    throw new BackupException($"Cannot switch to site '{site}': {problem}.");
                await Task.Delay(2 * SiteLog.FastPollInterval, time, cancellation);
                continue;
            }

            SiteRecord request = record.Next(SitePhase.Requested, time.GetUtcNow()) with { Target = site };
            if (await _log.TryAppendAsync(request, cancellation))
                return await AwaitAsync(request, site, cancellation);
        }
    }

    /// <summary>Null if nothing is known that prevents a switch.</summary>
    public static string? FindSwitchProblem(SiteSurvey survey, string site) => survey.Record switch
    {
        { IsSwitching: true } other =>
            $"a switch to site '{other.Target}' is in progress; wait, or run 'broker site cancel'",
        _ when survey.Unreported is { } unreported => unreported,
        { Phase: SitePhase.Promoting } other => $"site '{other.Site}' is still being promoted",
        var active when !survey.IsActiveSiteRunning =>
            $"site '{active.Site}' does not report to the store. If it is lost, run 'broker site failover'",
        _ => survey.Review(survey.Find(site)).SwitchProblem,
    };

    /// <summary>Returns the newest record, which has no note if it was too late or no switch was running.</summary>
    public async Task<SiteRecord> CancelAsync(string reason, CancellationToken cancellation)
    {
        while (true)
        {
            SiteRecord record = await LatestAsync(null, cancellation);
            if (record.CanBeUndone)
            {
                if (await _log.TryUndoAsync(record, reason, time.GetUtcNow(), cancellation) is { } undone)
                    return undone;
                continue;
            }

            if (!record.IsSwitching)
                return record with { Note = "" };
            SiteRecord cancelled = record.Next(SitePhase.Active, time.GetUtcNow(), reason);
            if (await _log.TryAppendAsync(cancelled, cancellation))
                return cancelled;
        }
    }

    /// <summary>The point that a failover would restore, and why it is refused; null if it is not.</summary>
    public async Task<(BackupPoint Point, string? Problem)> PlanFailoverAsync(
        SiteSurvey survey, FailoverRequest request, CancellationToken cancellation)
    {
        StandbySite target = survey.Find(request.Site);
        UnreadablePoint? unreadable = await new IntactPoints(_archive).CheckAsync(request.Point, cancellation);
        BackupPoint point = unreadable?.Intact ?? await _archive.ReadPointAsync(request.Point, cancellation);
        string? unforced = survey.Unreported is { } unreported ? $"{unreported}. If they are stopped, add --force"
            : !survey.IsExact ? "the newest site record cannot be read. If the active site is lost, add --force"
            : target.QuorumProblem is { } split ? $"{split}. To fail over anyway, add --force"
            : null;
        ClusterImage image = point.DecodeImage();
        string? loss = RestoredRules.FindDropped(image) ?? survey.Review(target).Loss;
        string? unaccepted = FindPointProblem(point)
            ?? (loss is null ? null : $"{loss}. To fail over anyway, add --accept-data-loss");
        return (
            point,
            target.FailoverProblem ?? (request.Force ? null : unforced)
                ?? (request is { AcceptsLoss: true, Point: null } ? null : unreadable?.Advice)
                ?? (request.AcceptsLoss ? null : unaccepted));
    }

    /// <summary>Whether the site that a failover would replace is stopped.</summary>
    public async Task<OldSiteCheck> CheckOldSiteAsync(SiteSurvey survey, CancellationToken cancellation) =>
        await ReportsOf(survey.Record).IsReportingAsync(survey.Record.Site, cancellation)
            ? new($"site '{survey.Record.Site}' is still running, and 'broker site switch' moves without a loss", null)
            : await OldSiteCheck.RunAsync(survey, Probe, cancellation);

    /// <summary>The point that a site was, or is being, promoted from.</summary>
    public Task<BackupPoint> ReadPointAsync(Takeover takeover, CancellationToken cancellation) =>
        _log.ReadPointAsync(takeover, cancellation);

    /// <summary>Null if the point needs no consent.</summary>
    private static string? FindPointProblem(BackupPoint point) => point.IsComplete ? null
        : $"backup point {point.Number} is {(point.IsUnproven ? "unproven" : "partial")}, because partitions had no "
            + "leader. To use it, add --accept-data-loss"
            + (point.LastComplete is { } complete ? $". For the last complete point, add --point {complete}" : "");

    /// <summary>Returns once the site is active. Continues a promotion of that site that has begun.</summary>
    public async Task<SiteRecord> FailOverAsync(FailoverRequest request, CancellationToken cancellation)
    {
        while (true)
        {
            SiteSurvey survey = await SurveyAsync(cancellation);
            SiteRecord? record = survey.Record;
            if (survey.IsExact && await TryReturnAsync(record, request.Site, cancellation))
                continue;
            if (record.Site != request.Site || !survey.IsExact)
            {
                record = await TryBeginAsync(survey, request, cancellation);
            }
            else if (record is { Phase: SitePhase.Promoting, Takeover.Restore: var begun }
                && (request.Point ?? begun.Point) != begun.Point)
            {
                record = await TryRestartAsync(record, request, cancellation);
            }
            else if (request.AcceptsLoss && record is { Phase: SitePhase.Promoting, Takeover.AcceptsLoss: false })
            {
                Takeover accepting = record.Takeover with { AcceptsLoss = true };
                record = record with { Number = record.Number + 1, Takeover = accepting };
                record = await _log.TryAppendAsync(record, cancellation) ? record : null;
            }

            if (record is not null)
                return await AwaitAsync(record, request.Site, cancellation);
        }
    }

    /// <summary>Null if another record has come first.</summary>
    private async Task<SiteRecord?> TryBeginAsync(
        SiteSurvey survey, FailoverRequest request, CancellationToken cancellation)
    {
        (SiteRecord current, StandbySite target) = (survey.Record, survey.Find(request.Site));
        (BackupPoint point, string? problem) = await PlanFailoverAsync(survey, request, cancellation);
        if (problem is not null)
            throw new BackupException($"Cannot fail over to site '{target.Name}': {problem}.");
        OldSiteCheck? old = request.Force ? null : await CheckOldSiteAsync(survey, cancellation);
        if (old?.Refusal is { } refusal)
            throw new BackupException($"Cannot fail over to site '{target.Name}': {refusal}.");
        if (old?.Question is { } question && !request.IsOldSiteStopped)
        {
            if (Confirm is null || !await Confirm($"{question}. Is site '{current.Site}' stopped?", cancellation))
            {
                throw new BackupException(
                    $"Cannot fail over to site '{target.Name}': {question}. Stop site '{current.Site}', or keep "
                    + "clients away from it, and then add --old-site-stopped.");
            }

            // The sites may have changed while the operator was checking.
            SiteSurvey later = await SurveyAsync(cancellation);
            return later.Record.Number != current.Number ? null
                : await TryBeginAsync(later, request with { IsOldSiteStopped = true }, cancellation);
        }

        RestoreRecord restore =
            await _log.PlanPromotionAsync(current, target, point, time.GetUtcNow(), random, cancellation);
        var takeover = new Takeover(
            current.Site, current.Cluster, IsPlanned: false, SkipOffsets(restore, target, point))
        {
            AcceptsLoss = request.AcceptsLoss,
        };
        return await _log.TryTransferAsync(current, target.Name, takeover, point, cancellation);
    }

    // A host of release 1.4.0 knows no floor, and all hosts must write the same logs. Its own gap would skip records of
    // a topic that was being restored at an older feature level.
    private static RestoreRecord SkipOffsets(RestoreRecord restore, StandbySite target, BackupPoint point) =>
        !target.Hosts.Any(host => target.Brokers.Contains(host.Broker) && host.Version is ['1', '.', ..])
            ? restore.WithFloorAbove(point, restore.Floor)
        : point.DecodeImage() is { Level: < FeatureLevel.OffsetsPastGaps, TopicRestores.IsEmpty: false } ? restore
        : restore with { OffsetGap = int.MaxValue };

    /// <summary>Replaces a promotion that no host could finish by one from another point.</summary>
    private async Task<SiteRecord?> TryRestartAsync(
        SiteRecord promoting, FailoverRequest request, CancellationToken cancellation)
    {
        Takeover begun = promoting.Takeover!;
        foreach (BrokerId broker in begun.Restore.Brokers)
        {
            if (begun.IsPlanned || await new RestoreLog(store).HasFinishedAsync(begun.Restore, broker, cancellation))
            {
                throw new BackupException(
                    $"Site '{promoting.Site}' is already being promoted from point {begun.Restore.Point}. For another "
                    + "point, stop its brokers, empty their data directories, and run 'broker restore --point' on "
                    + "each.");
            }
        }

        SiteRecord former = promoting with { Site = begun.FromSite, Cluster = begun.FromCluster };
        SiteSurvey survey = await SurveyAsync(former, cancellation);
        return await TryBeginAsync(survey, request with { Force = true }, cancellation);
    }

    /// <summary>A move to the site that an unconfirmed switch has left undoes that switch.</summary>
    /// <returns>Whether the record is outdated now.</returns>
    private async Task<bool> TryReturnAsync(SiteRecord record, string site, CancellationToken cancellation)
    {
        if (!record.CanBeUndone || record.Takeover!.FromSite != site)
            return false;
        await _log.TryUndoAsync(record, $"an operator moved back to site '{site}'", time.GetUtcNow(), cancellation);
        return true;
    }

    private async Task<SiteRecord> AwaitAsync(SiteRecord record, string site, CancellationToken cancellation)
    {
        HashSet<string> reported = [];
        (long shown, long since, long surveyedAt) = (0, 0, time.GetTimestamp());
        for (; ; record = await LatestAsync(record, cancellation))
        {
            if (record.Number != shown)
            {
                (shown, since) = (record.Number, time.GetTimestamp());
                Progress?.Invoke(record);
            }

            if (record.Site == site && record.Phase != SitePhase.Promoting)
                return record;
            if (record.Site != site && record.Target != site)
            {
                throw new BackupException(record.Note.Length > 0
                    ? $"The switch was cancelled: {record.Note}. Site '{record.Site}' stays active."
                    : $"Another command has made site '{record.Site}' the active one.");
            }

            if (record.Phase == SitePhase.Active)
            {
                SiteRecord again = record.Next(SitePhase.Requested, time.GetUtcNow()) with { Target = site };
                await _log.TryAppendAsync(again, cancellation);
            }

            if (record.Phase == SitePhase.Requested && time.GetElapsedTime(since) > RequestTimeout)
                await CancelAsync($"site '{record.Site}' has not responded", cancellation);
            if (record.Phase == SitePhase.Promoting && time.GetElapsedTime(surveyedAt) > HostReport.Timeout)
            {
                surveyedAt = time.GetTimestamp();
                if (record is { CanBeUndone: true, Takeover.AcceptsLoss: false }
                    && time.GetElapsedTime(since) > ConfirmationNotice && reported.Add(""))
                {
                    Waiting?.Invoke(
                        $"site '{site}' to form its cluster, with a majority of each partition. To serve without the "
                        + "missing brokers, run "
                        + $"`{Shell.Command($"broker site failover --to {site} --accept-data-loss")}`");
                }

                foreach (HostReport host in await ReportsOf(record).ReadSiteAsync(site, cancellation))
                {
                    if (host is { IsCurrent: true, HasChanged: true, Problem: not null }
                        && $"broker {host.Broker}: {host.Problem}" is var line && reported.Add(line))
                    {
                        Waiting?.Invoke(line);
                    }
                }
            }

            await Task.Delay(SiteLog.FastPollInterval, time, cancellation);
        }
    }

    // A move changes the roles of all hosts, so their earlier reports prove nothing.
    private HostReports ReportsOf(SiteRecord record) =>
        _watch is { } known && known.Cluster == record.Cluster
            ? known.Reports
            : (_watch = new(record.Cluster, new(store, time))).Reports;

    private async Task<SiteRecord> LatestAsync(SiteRecord? known, CancellationToken cancellation) =>
        await _log.LatestAsync(known, cancellation) ?? throw NoSites();

    private BackupException NoSites() => new(
        $"{store.Url} has no sites. Check remote.storage.url, and give the running brokers a site.name.");

    private sealed record Watch(ClusterId Cluster, HostReports Reports);
}
