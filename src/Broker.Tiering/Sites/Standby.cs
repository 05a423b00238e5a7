using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Health;
using Broker.Server.Node;
using Broker.Storage;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.Sites;

/// <summary>
/// A host whose site is not the active one. It runs no Raft group: it stages the active site's backups, or keeps a
/// retired directory, until the site log promotes its site.
/// </summary>
internal sealed partial class Standby(
    BrokerOptions options, SiteHost host, SiteLog log, SiteDirectory directory, ILogger logger)
{
    public const string Condition = "standby_not_ready";

    /// <summary>After a failover, the time that a running site needs to read its record and close.</summary>
    private static readonly TimeSpan RetirementTime = 2 * SiteLog.PollInterval;

    /// <summary>With a lease, it also covers the requests that were in flight when that expired.</summary>
    private static readonly TimeSpan DrainTime = TimeSpan.FromSeconds(6);

    private readonly TimeProvider _time = host.Environment.Time;
    private readonly HostReports _reports = new(log.Store, host.Environment.Time);
    private readonly BackupArchive _archive = new(log.Store);
    private readonly HostReport _own = HostReport.Of(options, HostRole.Standby);
    private readonly StandbyChecks _checks = new(options, host.Probe, host.Environment.Time);
    private volatile SiteRecord? _record;
    private volatile StandbyFeed? _feed;
    private volatile HostProblem? _problem = new("reading the site log");
    private volatile string? _configProblem;
    private volatile ClockReading? _activeTime;
    private volatile bool _isRetired;
    private volatile bool _isRecordUnreadable;
    private Retirement? _retirement;
    private ClusterId _awaited;

    /// <summary>Every release refuses a switch to a host that reports one, and none refuses a failover.</summary>
    private string? Problem => OwnProblem ?? OutsideProblem;

    /// <summary>Readiness ignores these. Otherwise a rolling restart or upgrade could not continue.</summary>
    private string? OutsideProblem => _checks.LinkProblem ?? _feed?.UpgradeProblem;

    private string? OwnProblem => _problem?.Text ?? _configProblem ?? (_feed is { } feed ? feed.Problem : "starting");

    private bool WasRetired => _isRetired || _retirement is not null;

    /// <summary>Whether the directory holds no running cluster's data. The host is then a standby at first.</summary>
    public static bool IsNeeded(SiteDirectory directory) => directory.IsRetired || directory.IsStaged
        || (directory.Restoring?.IsPromotion ?? directory.ReadCluster().IsEmpty);

    /// <summary>Returns once a broker may start on the directory.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        Register();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task[] background = [ReportAsync(ending.Token), _checks.RunAsync(_reports, ending.Token)];
        try
        {
            for (string? logged = null; !await TryStepAsync(stop);)
            {
                host.Report(ProbeProblem);
                if ((_problem?.Text ?? _configProblem ?? OutsideProblem) is { } problem && problem != logged)
                    LogProblem(logger, logged = problem);
                bool isDue = (_record is { IsSwitching: true } record && record.Target == _own.Site)
                    || (_isRetired && _record is { CanBeUndone: true });
                await Task.Delay(isDue ? SiteLog.FastPollInterval : SiteLog.PollInterval, _time, stop);
            }
        }
        finally
        {
            ending.Cancel();
            await Waiting.FirstAsync(Waiting.AllAsync(background));
            await host.Probe.StopAsync();
            await StopFeedAsync();
        }
    }

    // The readiness probe is anonymous, and the errors of a restore name topics.
    private string? ProbeProblem =>
        OwnProblem is not null && _problem?.Reason != RefusalReason.Promoting && _awaited == _record?.Cluster
            ? "its promotion has failed; see its log, or the output of the switch or failover"
            : OwnProblem;

    private void Register()
    {
        host.Report(Problem);
        host.Health.AddOwn(Condition, Severity.Warning, () => Problem);
        host.Meter.Gauge(
            "broker.standby.ready", null, "1 if this standby could take over at once.", () => Problem is null ? 1 : 0);
        host.Meter.Gauges(
            "broker.standby.lag", "s", "The age of the newest backup point that this standby has.",
            () => Lag() is { } lag ? [host.Meter.Measure(lag)] : []);
    }

    // A point has the active cluster's time, so this host's time of day says nothing about its age.
    private TimeSpan? Lag() => _activeTime is { } active && _feed?.Staged is { } staged
        ? TimeSpan.FromTicks(Math.Max(0, (active.Time - staged + _time.GetElapsedTime(active.ReadAt)).Ticks))
        : null;

    private async Task<bool> TryStepAsync(CancellationToken stop)
    {
        try
        {
            return await StepAsync(_record = await ReadRecordAsync(stop), stop);
        }
        catch (IOException failure)
            when (failure is not FlushFailedException && (WasRetired || failure is not DataDirectoryException))
        {
            _problem = new(failure is StoreException && directory is { IsRetired: true, StoppedBy: not null }
                ? $"{failure.Message.TrimEnd('.')}. {SiteDirectory.ResumeAdvice}"
                : failure.Message);
            return false;
        }
    }

    // The last record of a lost site may be unreadable. This host cannot act then, but a failover needs its report.
    private async Task<SiteRecord?> ReadRecordAsync(CancellationToken stop)
    {
        try
        {
            return await log.LatestAsync(_record, stop);
        }
        catch (StoreException)
        {
            _isRetired = directory.IsRetired;
            _isRecordUnreadable = _record is null && !(await log.LatestAfterLossAsync(stop)).IsExact;
            throw;
        }
    }

    private async Task<bool> StepAsync(SiteRecord? record, CancellationToken stop)
    {
        if (directory.IsRetired)
        {
            _isRetired = true;
            if (record is not null && directory.TryReinstate(record))
                return true;
            if (await (_retirement ??= new(log, _reports, directory, _time)).StepAsync(record, stop) is { } kept)
            {
                _problem = kept;
                return false;
            }
        }

        // 'broker site rejoin' locks the directory until it has finished.
        if (_retirement is not null)
            directory.ReadCluster();
        (_retirement, _isRetired) = (null, false);
        if (record is null)
        {
            _problem = new($"no site is active in {log.Store.Url}. Check remote.storage.url, and that the other "
                + "site's brokers have a site.name");
            return !options.Site.IsStandby && !directory.IsStaged;
        }

        if (directory.Restoring is { } begun && begun.Cluster != record.Cluster)
            await EraseAsync();
        if (record.Site == _own.Site && (directory.StagedCluster.Root() == record.Cluster.Root()
            || (options.Site.IsStandby && record.Takeover is null)))
        {
            _problem = new(
                $"it is a standby, but has the active site's site.name '{record.Site}'. Give each site its own");
            return false;
        }

        if (record.Site == _own.Site)
        {
            await host.Probe.StopAsync();
            await JoinAsync(record, stop);
            return true;
        }

        // It began to join its site's cluster, which has retired since.
        if (_feed is null && directory.Record is not null)
            directory.Erase();
        if (_feed is null)
            LogFollowing(logger, record.Site);
        host.Probe.Listen();
        (_feed ??= NewFeed()).Start(stop);
        _problem = null;
        return false;
    }

    /// <summary>Makes the directory one with which a broker joins the record's cluster.</summary>
    private async Task JoinAsync(SiteRecord record, CancellationToken stop)
    {
        var restores = new RestoreLog(log.Store);
        if (record.Takeover is { } takeover && await MayPromoteAsync(record, takeover, restores, stop))
        {
            // A retry keeps the error of the last attempt, so that it does not look like progress.
            if (_awaited != record.Cluster)
                _problem = new("it is being promoted", RefusalReason.Promoting);
            host.Report(ProbeProblem);
            try
            {
                // First, because a promoted directory without its record would not learn that it has retired.
                directory.Save(record);
                await PromoteAsync(record, takeover, stop);
                return;
            }
            catch (BackupException failure) when (record.Phase != SitePhase.Promoting)
            {
                LogJoiningEmpty(logger, failure.Message);
            }
            catch (StoreException failure) when (record.Phase != SitePhase.Promoting)
            {
                // The object may be lost with its region. A complete point shows that no partition needs this host.
                if (await _archive.FindDeliveredAsync(stop) is not { IsComplete: true } latest
                    || latest.Cluster.Root() != record.Cluster.Root())
                {
                    throw;
                }

                LogJoiningEmpty(logger, failure.Message);
            }
        }

        // From now on this broker may vote, so no other directory may get its state from the backup.
        if (record.Takeover is { } passed && passed.Restore.Brokers.Contains(options.Id))
            await restores.FinishAsync(passed.Restore, options.Id, stop);
        if (directory.IsStaged)
            await EraseAsync();
        directory.Save(record);
    }

    private async Task<bool> MayPromoteAsync(
        SiteRecord record, Takeover takeover, RestoreLog restores, CancellationToken stop)
    {
        if (directory.Restoring is not null)
            return true;
        if (!takeover.Restore.Brokers.Contains(options.Id)
            || await restores.HasFinishedAsync(takeover.Restore, options.Id, stop))
        {
            return false;
        }

        // A host that was down during the promotion may have the only replica of a partition.
        return record.Phase == SitePhase.Promoting || await _archive.FindDeliveredAsync(stop) is not { } latest
            || latest.Cluster.Root() != record.Cluster.Root() || !latest.DecodeImage().Brokers.ContainsKey(options.Id);
    }

    private async Task PromoteAsync(SiteRecord record, Takeover takeover, CancellationToken stop)
    {
        if (_awaited != record.Cluster)
        {
            LogPromoting(logger, takeover.FromSite, takeover.Restore.Point);
            if (!takeover.IsPlanned && record.Phase == SitePhase.Promoting)
                await Task.Delay(record.Lease > TimeSpan.Zero ? record.Lease + DrainTime : RetirementTime, _time, stop);
            _awaited = record.Cluster;
        }

        long began = _time.GetTimestamp();
        try
        {
            RestoreTarget target = await (_feed ??= NewFeed()).StopAsync();
            await ClusterRestore.PromoteAsync(options, host.Environment, log.Store, target, takeover, stop);
            LogPromoted(logger, record.Cluster, (long)_time.GetElapsedTime(began).TotalMilliseconds);
        }
        finally
        {
            await StopFeedAsync();
        }
    }

    private StandbyFeed NewFeed() =>
        new(options, host.Environment, log.Store, _own, logger) { Hosts = () => _checks.Hosts };

    private async Task StopFeedAsync()
    {
        if (_feed is not { } feed)
            return;
        await feed.PauseAsync();
        feed.Dispose();
        _feed = null;
    }

    private async Task EraseAsync()
    {
        await StopFeedAsync();
        directory.Erase();
    }

    private async Task ReportAsync(CancellationToken stop)
    {
        while (true)
        {
            bool reports = _record is not null || _isRecordUnreadable;
            try
            {
                if (_record is { } record && record.Site != _own.Site)
                    await CompareAsync(record, stop);
                HostRole role = _isRetired ? HostRole.Retired : HostRole.Standby;
                if (reports)
                {
                    HostReport report = _own with { Role = role, Staged = _feed?.Staged, Profile = _checks.Profile };
                    await _reports.WriteAsync(report with { Problem = Problem, Reason = _problem?.Reason }, stop);
                }
            }
            catch (IOException failure)
            {
                // A promotion must write too.
                _configProblem = failure.Message;
            }

            await Task.Delay(reports ? HostReport.Interval : SiteLog.FastPollInterval, _time, stop);
        }
    }

    // A lost site's last report may be unreadable, and that is when this host's own matters most.
    private async Task CompareAsync(SiteRecord record, CancellationToken stop)
    {
        using var expiry = new CancellationTokenSource(HostReport.Interval, _time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(expiry.Token, stop);
        try
        {
            HostReport? active = await _reports.FindLeaderAsync(record.Site, either.Token);
            if (active?.Staged is { } now && now != _activeTime?.Time)
                _activeTime = new(now, _time.GetTimestamp());
            _configProblem = record.FindUnreported(_feed?.Image) ?? CompareWith(active);
        }
        catch (Exception failure) when (
            failure is StoreException or OperationCanceledException && !stop.IsCancellationRequested)
        {
            _configProblem = $"it cannot read the report of site '{record.Site}': {failure.Message}";
        }
    }

    private string? CompareWith(HostReport? active) => !_own.Brokers.Contains(options.Id)
        ? $"broker {options.Id} is no metadata voter, and would get no replicas. Name it in site.brokers on all hosts"
        : active?.Features.Except(_own.Features).ToArray() is [_, ..] missing
        ? $"it lacks what site '{active.Site}' has: {string.Join(", ", missing)}. Configure both sites alike"
        : _checks.FindCertificateProblem(active?.Profile);

    [LoggerMessage(4710, LogLevel.Information, "This host is a standby, and follows the backups of site '{Site}'")]
    private static partial void LogFollowing(ILogger logger, string site);

    [LoggerMessage(4711, LogLevel.Warning, "This standby could not take over: {Problem}")]
    private static partial void LogProblem(ILogger logger, string problem);

    [LoggerMessage(4712, LogLevel.Information, "Taking over from site '{Site}' at backup point {Point}")]
    private static partial void LogPromoting(ILogger logger, string site, long? point);

    [LoggerMessage(4713, LogLevel.Information, "Promoted to a broker of cluster {Cluster} in {Milliseconds} ms")]
    private static partial void LogPromoted(ILogger logger, ClusterId cluster, long milliseconds);

    [LoggerMessage(4714, LogLevel.Warning, "Joining the running cluster with an empty directory. {Reason}")]
    private static partial void LogJoiningEmpty(ILogger logger, string reason);

    /// <summary>The active cluster's time in a report, and the timestamp at which this host first read it.</summary>
    private sealed record ClockReading(DateTimeOffset Time, long ReadAt);
}
