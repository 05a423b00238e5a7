using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Extensions;
using Broker.Server.Health;
using Broker.Tiering.Backups;
using Broker.Tiering.Restoring;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.Sites;

// A switch loses no committed record, because no client gets a response once its last point is being cut:
//   1. The record Closing names the live brokers. Each stores it, closes its clients, and refuses all other brokers,
//      which therefore reach no majority of any partition that the point covers.
//   2. Once all have confirmed that, they seal and commit their logs, and the metadata leader writes a complete point.
//   3. Each votes for the promotion.
//   4. The leader appends Promoting directly after that Closing. A broker that has voted serves again only after
//      reading a later record, which has then taken that number.
//   5. The new site's leader appends Active once its brokers have formed a cluster. Only then do they serve clients.
//   6. Each old host compares its logs with the point, and erases them only if that has all records; see Retirement.
// Any metadata leader continues from the newest record, so a crash at any step only repeats steps.

/// <summary>The duties of the active site's metadata leader: it reports, watches the standbys, and switches.</summary>
internal sealed partial class ActiveSite
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SurveyInterval = TimeSpan.FromSeconds(10);

    /// <summary>A promoted site waits this long for all its brokers, before it serves with a majority.</summary>
    private static readonly TimeSpan StragglerTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A request that the site has missed must not surprise the operator later.</summary>
    private static readonly TimeSpan RequestLifetime = TimeSpan.FromMinutes(2);

    private readonly StorageHost _host;
    private readonly SiteFollower _follower;
    private readonly SiteLog _log;
    private readonly HostReports _reports;
    private readonly StoreOwnership _ownership;
    private readonly BackupService _backups;
    private readonly SwitchCalls _calls;
    private readonly Func<IEnumerable<string>> _certificateDefects;
    private readonly HostReport _own;
    private readonly Random _random;
    private readonly ILogger _logger;
    private volatile string? _standbyProblem;
    private volatile string? _error;
    private long? _confirmingSince;

    public ActiveSite(
        StorageHost host, SiteFollower follower, SiteLog log, StoreOwnership ownership, BackupService backups,
        Func<IEnumerable<string>> certificateDefects)
    {
        (_calls, _certificateDefects) = (new(host, follower), certificateDefects);
        (_host, _follower, _log, _ownership, _backups) = (host, follower, log, ownership, backups);
        (_reports, _own) = (new(log.Store, host.Time), HostReport.Of(host.Context.Options, HostRole.Leader));
        (_random, _logger) = (new(host.Context.Random.Next()), host.Context.Loggers.CreateLogger("Broker.Site"));
    }

    private bool Leads => _host.Watch.Leadership.Leader == _own.Broker;

    private DateTimeOffset Now => _host.Time.GetUtcNow();

    private ImmutableArray<BrokerId> LiveBrokers =>
        [.. _host.Watch.Image.Brokers.Values.Where(broker => broker.IsAlive).Select(broker => broker.Id)];

    public void Start()
    {
        _follower.Identify(_host.Watch.Image, _host.Mesh);
        _calls.Serve();
        _host.Health.AddOwn("site_log_unavailable", Severity.Warning, () => _follower.Problem);
        _host.Health.Add(
            Standby.Condition, Severity.Warning, () => Leads ? _standbyProblem : null, Affected.MentionedTopics);
        _host.Run(DecideAsync);
        _host.Run(ReportAsync);
    }

    /// <summary>Returns once the broker may serve clients. Call it when it has opened its replicas.</summary>
    public Task WaitUntilConfirmedAsync(CancellationToken stop)
    {
        _calls.ReplicasOpened();
        return UntilConfirmedAsync(stop);
    }

    /// <summary>Takes the prefix from the predecessor, once the switch that created this cluster is final.</summary>
    public async Task InheritStoreAsync(CancellationToken stop)
    {
        await UntilConfirmedAsync(stop);
        while (_follower.Record?.Takeover is { IsProvisional: true } takeover
            && _host.Watch.Image is { RemoteStorageClaim: null } image)
        {
            // Unlike a transfer, this cannot take the prefix from a later cluster.
            StoreResult<StoreClaim?> read = await StoreOwnership.ReadAsync(_log.Store, stop);
            if (read.IsOk && read.Value?.Cluster.Root() != takeover.FromCluster.Root())
                return;
            long next = 1 + (read.IsOk ? read.Value!.Generation : takeover.Restore.FormerClaim);
            if ((await OwnerObjects.CreateAsync(_log.Store, next, image.ClusterId, 0, stop)).IsOk)
                return;
            await Task.Delay(RetryDelay, _host.Time, stop);
        }
    }

    // A claim follows the confirmation, and reaches a broker that cannot read the store.
    private async Task UntilConfirmedAsync(CancellationToken stop)
    {
        while (_follower.Record is { CanBeUndone: true } && _host.Watch.Image.RemoteStorageClaim is null
            || _follower.Record?.RoleOf(_host.Watch.Image.ClusterId) == SiteRole.Retired)
        {
            await _follower.NextAsync(stop);
        }
    }

    private HostReport Describe() => _own with
    {
        Staged = Now,
        Profile = HostProfile.Of(_host.Options) with { CertificateDefects = [.. _certificateDefects().Distinct()] },
    };

    private bool IsStandbyHost(string site, bool isLeader) => site != _own.Site && !isLeader;

    private async Task<StandbySite[]> ReadStandbysAsync(CancellationToken stop) =>
        StandbySite.Among(await _reports.WatchAsync(IsStandbyHost, stop), _own.Site);

    private async Task ReportAsync(CancellationToken stop)
    {
        for (long? surveyedAt = null; ; await Task.Delay(HostReport.Interval, _host.Time, stop))
        {
            try
            {
                if (!Leads || _follower.Record is null || !_follower.IsConfirmed)
                    continue;
                HostReport report = Describe();
                await _reports.WriteAsync(report, stop);

                // In a switch, recent reads spare the closed site the wait for the next reports.
                if (surveyedAt is { } at && _host.Time.GetElapsedTime(at) < SurveyInterval && _standbyProblem is null
                    && !_follower.Record.IsSwitching)
                {
                    continue;
                }

                List<HostReport> hosts = await _reports.ReadAsync(IsStandbyHost, stop);
                surveyedAt = hosts.All(each => each.HasChanged || !each.IsCurrent) ? _host.Time.GetTimestamp() : null;
                string?[] problems =
                [
                    .. from site in StandbySite.Among(hosts, _own.Site)
                       let review = new SiteReview(site, _host.Watch.Image, report)
                       select review.SwitchProblem ?? review.Shortfalls.FirstOrDefault(),
                ];
                _standbyProblem = problems.Contains(null) ? null
                    : $"no standby site is ready: {problems.FirstOrDefault("none has reported to the store")}";
            }
            catch (IOException)
            {
                // The follower reports the store's failures.
            }
        }
    }

    private async Task DecideAsync(CancellationToken stop)
    {
        while (true)
        {
            SiteRecord? record = _follower.Record;
            TimeSpan left = SiteFollower.ClosingTimeout - _follower.ClosedFor;
            try
            {
                // Any broker gives up, because the site may have lost its metadata quorum.
                if (record?.Vote == ClosingVote.Abandoned)
                    await CancelAsync(record, "the store was unreachable", stop);
                else if (record?.Phase == SitePhase.Closing && left < TimeSpan.Zero)
                    await CancelAsync(record, _error ?? "the metadata leader has not completed it in time", stop);
                else if (Leads && _follower.IsConfirmed && record is not { IsGivenUp: true })
                    await StepAsync(record, left, stop);
            }
            catch (IOException failure)
            {
                if (failure.Message != _error)
                    LogFailure(_logger, failure.Message);
                _error = failure.Message;
                await Task.Delay(RetryDelay, _host.Time, stop);
            }

            if (_follower.Record == record)
                await _follower.NextAsync(stop);
        }
    }

    private async Task StepAsync(SiteRecord? record, TimeSpan timeout, CancellationToken stop)
    {
        (ClusterImage image, TimeSpan lease) = (_host.Watch.Image, _host.Context.Options.Site.Lease);
        if (record?.RoleOf(image.ClusterId) == SiteRole.Retired)
            return;
        if (record?.Phase == SitePhase.Closing)
        {
            await (record.Vote == ClosingVote.None
                ? CancelAsync(record, "an earlier release began it; repeat it", stop)
                : CompleteAsync(record, timeout, stop));
        }
        else if (record?.Phase == SitePhase.Requested && !(_follower.MaxRecordAge < RequestLifetime))
        {
            SiteRecord missed = record.Next(SitePhase.Active, Now, "the site has read the request late; repeat it");
            await AppendAsync(missed with { Target = record.Target }, stop);
        }
        else if (record?.Phase == SitePhase.Requested)
        {
            _error = null;
            await (await FindObjectionAsync(record, stop) is { } objection
                ? CancelAsync(record, objection, stop)
                : CloseAsync(record, stop));
        }
        else if (record is { CanBeUndone: true })
        {
            await ConfirmAsync(record, image, stop);
        }
        else if (_ownership.IsOwner
            && (record?.Phase, record?.Site, record?.Lease, record?.Cluster)
                != (SitePhase.Active, _own.Site, lease, image.ClusterId))
        {
            if (record is not null && record.Site != _own.Site
                && (await _reports.WatchAsync((site, isLeader) => site == _own.Site && !isLeader, stop))
                    .Exists(each => each.IsCurrent))
            {
                throw new BackupException($"site.name '{_own.Site}' belongs to a standby site; use '{record.Site}'.");
            }

            record ??= new(0, default, Now, image.Lineage, "", default);
            await AppendAsync(
                record.Next(SitePhase.Active, Now) with { Site = _own.Site, Cluster = image.ClusterId, Lease = lease },
                stop);
        }
    }

    /// <summary>What can be known to fail must not interrupt the clients.</summary>
    private async Task<string?> FindObjectionAsync(SiteRecord request, CancellationToken stop)
    {
        StandbySite[] sites = await ReadStandbysAsync(stop);
        if (Array.Find(sites, each => each.Name == request.Target) is not { } target)
            return StandbySite.NotFound(request.Target, sites);

        // The point also makes the last one small.
        return new SiteReview(target, _host.Watch.Image, Describe()).SwitchProblem
            ?? FindUnconfirmed(await _calls.SendAsync(request, LiveBrokers, stop))
            ?? (await TryWritePointAsync(SiteFollower.ClosingTimeout, stop) is null ? PointProblem() : null);
    }

    private async Task CompleteAsync(SiteRecord closing, TimeSpan timeout, CancellationToken stop)
    {
        // The leader's own vote is not part of the record.
        closing = closing with { Vote = ClosingVote.Undecided };
        if (closing.Participants.Except(LiveBrokers).Any())
        {
            await CloseAsync(closing, stop);
            return;
        }

        // An open broker forwards writes to the others, so the logs are sealed only once all have closed.
        await RequireAllAsync(closing, stop);
        await RequireAllAsync(closing with { Vote = ClosingVote.Sealed }, stop);
        BackupPoint point = await TryWritePointAsync(timeout, stop) ?? throw new BackupException(PointProblem());
        StandbySite[] sites = await ReadStandbysAsync(stop);
        StandbySite target = Array.Find(sites, each => each.Name == closing.Target)
            ?? throw new BackupException(StandbySite.NotFound(closing.Target, sites));
        if ((target.FailoverProblem ?? target.QuorumProblem) is { } problem)
            throw new BackupException(problem);

        // With the point's own time, the restore extends no retention.
        RestoreRecord restore = await _log.PlanPromotionAsync(closing, target, point, point.Time, _random, stop);
        await RequireAllAsync(closing with { Vote = ClosingVote.Prepared }, stop);
        var takeover = new Takeover(closing.Site, closing.Cluster, IsPlanned: true, restore) { IsProvisional = true };
        if (await _log.TryTransferAsync(closing, target.Name, takeover, point, stop) is { } promoting)
            await _follower.ApplyAsync(promoting);
    }

    /// <summary>Makes a provisional promotion final, once the new cluster could serve every partition.</summary>
    private async Task ConfirmAsync(SiteRecord promoting, ClusterImage image, CancellationToken stop)
    {
        (Takeover takeover, long since) = (promoting.Takeover!, _confirmingSince ??= _host.Time.GetTimestamp());
        HashSet<BrokerId> ready = [.. (await _calls.SendAsync(promoting, LiveBrokers, stop))
            .Where(each => each.Value == SwitchResponse.Done).Select(each => each.Key)];
        if (!ready.IsSupersetOf(takeover.Restore.Brokers) && !takeover.AcceptsLoss
            && (_host.Time.GetElapsedTime(since) < StragglerTimeout || image.Topics.Values
                .SelectMany(topic => topic.Partitions)
                .Any(each => 2 * each.Replicas.Count(ready.Contains) <= each.Replicas.Length)))
        {
            return;
        }

        await _log.EnsurePointIsKeptAsync(takeover, stop);
        SiteRecord active = promoting.Next(SitePhase.Active, Now) with { Lease = _host.Context.Options.Site.Lease };
        if (await _log.TryAppendAsync(active, stop))
            await _calls.SendAsync(active, LiveBrokers, stop);
    }

    /// <summary>Returns null if no complete point was written in time. Elections can fail some attempts.</summary>
    private async Task<BackupPoint?> TryWritePointAsync(TimeSpan timeout, CancellationToken stop)
    {
        long began = _host.Time.GetTimestamp();
        for (TimeSpan delay = RetryDelay; timeout - _host.Time.GetElapsedTime(began) is var left && left > delay;)
        {
            Task<BackupPoint?> writing = _backups.WritePointAsync();
            if (!await writing.WithinAsync(left, _host.Time, stop))
                return null;
            if (await writing is { IsComplete: true } point)
                return point;
            await Task.Delay(delay, _host.Time, stop);
            delay *= 2;
        }

        return null;
    }

    private string PointProblem() =>
        $"no complete backup point could be written. {_backups.Failure ?? "The upload is slow."}".TrimEnd(' ', '.');

    private async Task RequireAllAsync(SiteRecord closing, CancellationToken stop)
    {
        if (FindUnconfirmed(await _calls.SendAsync(closing, closing.Participants, stop)) is { } problem)
            throw new BackupException(problem);
    }

    private static string? FindUnconfirmed(SortedDictionary<BrokerId, SwitchResponse> responses) => responses
        .Select(each => each.Value switch
        {
            SwitchResponse.Lagging => $"broker {each.Key} has records that no majority has replicated",
            SwitchResponse.Absent => $"broker {each.Key} does not take part; check that it runs with site.name",
            _ => null,
        })
        .FirstOrDefault(each => each is not null);

    private Task CloseAsync(SiteRecord record, CancellationToken stop) => AppendAsync(
        record.Next(SitePhase.Closing, Now) with
        {
            Target = record.Target,
            Participants = LiveBrokers,
            Vote = ClosingVote.Undecided,
        },
        stop);

    private Task CancelAsync(SiteRecord record, string reason, CancellationToken stop) =>
        AppendAsync(record.Next(SitePhase.Active, Now, reason), stop);

    private async Task AppendAsync(SiteRecord record, CancellationToken stop)
    {
        // The other brokers close with the next call, and must not wait for this one.
        if (await _log.TryAppendAsync(record, stop))
            _ = _follower.ApplyAsync(record);
    }

    [LoggerMessage(4702, LogLevel.Warning, "Cannot continue the site log, retrying: {Reason}")]
    private static partial void LogFailure(ILogger logger, string reason);
}
