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

// A switch loses nothing because no client gets a response once its last point is being cut:
//   1. The record Closing names the live brokers. Each stores it, closes its clients, and refuses all other brokers,
//      which therefore reach no majority of any partition that the point covers. Each then waits until its partitions
//      have committed their logs, because acks=1 acknowledges earlier.
//   2. Once all have confirmed that, the metadata leader writes a complete backup point.
//   3. It appends Promoting directly after that Closing. A broker serves again only after reading a later record, which
//      has then taken that number.
// Any metadata leader continues from the newest record, so a crash at any step only repeats steps.

/// <summary>The duties of the active site's metadata leader: it reports, watches the standbys, and switches.</summary>
internal sealed partial class ActiveSite
{
    private const string Lagging = "lagging";

    /// <summary>Sends a record. The response is the number of the newest one, or <see cref="Lagging"/>.</summary>
    private static readonly PeerCall<ReadOnlyMemory<byte>, string> ApplyCall =
        new(PeerMethods.ApplySiteRecord, PeerCodec.Bytes, PeerCodec.Text) { RequiredLevel = FeatureLevel.Sites };

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(8);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SurveyInterval = TimeSpan.FromSeconds(10);

    /// <summary>Clients are refused for at most this long before a switch is given up.</summary>
    private static readonly TimeSpan ClosingTimeout = TimeSpan.FromSeconds(30);

    /// <summary>A request that the site has missed must not surprise the operator later.</summary>
    private static readonly TimeSpan RequestLifetime = TimeSpan.FromMinutes(2);

    private readonly StorageHost _host;
    private readonly SiteFollower _follower;
    private readonly SiteLog _log;
    private readonly HostReports _reports;
    private readonly StoreOwnership _ownership;
    private readonly BackupService _backups;
    private readonly HostReport _own;
    private readonly Random _random;
    private readonly ILogger _logger;
    private volatile string? _standbyProblem;
    private volatile string? _error;

    public ActiveSite(
        StorageHost host, SiteFollower follower, SiteLog log, StoreOwnership ownership, BackupService backups)
    {
        (_host, _follower, _log, _ownership, _backups) = (host, follower, log, ownership, backups);
        (_reports, _own) = (new(log.Store), HostReport.Of(host.Context.Options, HostRole.Leader));
        (_random, _logger) = (new(host.Context.Random.Next()), host.Context.Loggers.CreateLogger("Broker.Site"));
    }

    private bool Leads => _host.Watch.Leadership.Leader == _own.Broker;

    private DateTimeOffset Now => _host.Time.GetUtcNow();

    private ImmutableArray<BrokerId> LiveBrokers =>
        [.. _host.Watch.Image.Brokers.Values.Where(broker => broker.IsAlive).Select(broker => broker.Id)];

    public void Start()
    {
        _follower.Identify(_host.Watch.Image, _host.Mesh);
        _host.Mesh.Serve(ApplyCall, async (_, bytes, _) =>
        {
            // Storing the record blocks.
            var record = SiteRecord.Decode(bytes.ToArray(), "A site record");
            await Task.Yield();
            return await ApplyAsync(record);
        });
        _host.Health.Add("site_log_unavailable", Severity.Warning, () => _follower.Problem);
        _host.Health.Add(Standby.Condition, Severity.Warning, () => Leads ? _standbyProblem : null);
        _host.Run(DecideAsync);
        _host.Run(ReportAsync);
    }

    private async Task<string> ApplyAsync(SiteRecord record)
    {
        await _follower.ApplyAsync(record);
        bool isDone = record.Phase != SitePhase.Closing || await TryCommitLogsAsync();
        return isDone ? $"{_follower.Record?.Number}" : Lagging;
    }

    private async Task<bool> TryCommitLogsAsync()
    {
        var ends = _host.Replicas.Replicas.Select(replica => (Replica: replica, End: replica.Log.NextOffset)).ToList();
        for (long began = _host.Time.GetTimestamp(); ; await Task.Delay(SiteLog.FastPollInterval, _host.Time))
        {
            ends.RemoveAll(each => !each.Replica.Status.IsLeader || each.Replica.HighWatermark >= each.End);
            if (ends.Count == 0 || _host.Time.GetElapsedTime(began) > CallTimeout / 2)
                return ends.Count == 0;
        }
    }

    private async Task ReportAsync(CancellationToken stop)
    {
        for (long? surveyedAt = null; ; await Task.Delay(HostReport.Interval, _host.Time, stop))
        {
            try
            {
                if (_host.Watch.Image.Level < FeatureLevel.Sites)
                    _standbyProblem = $"sites need feature level {FeatureLevel.Sites}; run `broker cluster finalize`";
                if (!Leads || _follower.Record is null || !_follower.IsConfirmed)
                    continue;
                await _reports.WriteAsync(_own with { Staged = Now }, stop);
                if (surveyedAt is { } at && _host.Time.GetElapsedTime(at) < SurveyInterval && _standbyProblem is null)
                    continue;
                surveyedAt = _host.Time.GetTimestamp();
                StandbySite[] sites = StandbySite.Among(await _reports.ReadAllAsync(null, stop), _own.Site);
                string cause = sites.FirstOrDefault()?.SwitchProblem ?? "none has reported to the store";
                _standbyProblem =
                    sites.Any(each => each.SwitchProblem is null) ? null : $"no standby site is ready: {cause}";
            }
            catch (IOException)
            {
                // The follower reports the store's failures.
            }
        }
    }

    private async Task DecideAsync(CancellationToken stop)
    {
        long? closedAt = null;
        while (true)
        {
            SiteRecord? record = _follower.Record;
            closedAt = record?.Phase == SitePhase.Closing ? closedAt ?? _host.Time.GetTimestamp() : null;
            TimeSpan closed = closedAt is { } at ? _host.Time.GetElapsedTime(at) : TimeSpan.Zero;
            try
            {
                // Any broker gives up, because the site may have lost its metadata quorum.
                if (closed > ClosingTimeout)
                    await CancelAsync(record!, _error ?? "the metadata leader has not completed it in time", stop);
                else if (Leads && _host.Watch.Image.Level >= FeatureLevel.Sites && _follower.IsConfirmed)
                    await StepAsync(record, ClosingTimeout - closed, stop);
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
            await CompleteAsync(record, timeout, stop);
        }
        else if (record?.Phase == SitePhase.Requested)
        {
            _error = null;
            await (await FindObjectionAsync(record, stop) is { } objection
                ? CancelAsync(record, objection, stop)
                : CloseAsync(record, stop));
        }
        else if (_ownership.IsOwner
            && (record?.Phase, record?.Site, record?.Lease, record?.Cluster)
                != (SitePhase.Active, _own.Site, lease, image.ClusterId))
        {
            if (record is not null && record.Site != _own.Site && (await _reports.ReadAllAsync(null, stop))
                .Exists(each => each is { IsCurrent: true, Role: not HostRole.Leader } && each.Site == _own.Site))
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
        if (Now - request.Time > RequestLifetime)
            return $"the request is from {request.Time:u}; repeat it, and check the clock of its host";
        await _reports.WriteAsync(_own with { Staged = Now }, stop);
        StandbySite[] sites = StandbySite.Among(await _reports.ReadAllAsync(null, stop), _own.Site);
        if (Array.Find(sites, each => each.Name == request.Target) is not { } target)
            return StandbySite.NotFound(request.Target, sites);

        // The point also makes the last one small.
        return target.SwitchProblem ?? await FindUnconfirmedAsync(request, LiveBrokers, stop)
            ?? (await TryWritePointAsync(ClosingTimeout, stop) is null ? PointProblem() : null);
    }

    private async Task CompleteAsync(SiteRecord closing, TimeSpan timeout, CancellationToken stop)
    {
        if (closing.Participants.Except(LiveBrokers).Any())
        {
            await CloseAsync(closing, stop);
            return;
        }

        if (await FindUnconfirmedAsync(closing, closing.Participants, stop) is { } unconfirmed)
            throw new BackupException(unconfirmed);
        BackupPoint point = await TryWritePointAsync(timeout, stop) ?? throw new BackupException(PointProblem());
        StandbySite[] sites = StandbySite.Among(await _reports.ReadAllAsync(null, stop), _own.Site);
        StandbySite target = Array.Find(sites, each => each.Name == closing.Target)
            ?? throw new BackupException(StandbySite.NotFound(closing.Target, sites));
        if (target.FailoverProblem is { } problem)
            throw new BackupException(problem);

        // With the point's own time, the restore extends no retention.
        RestoreRecord restore = await _log.PlanPromotionAsync(closing, target, point, point.Time, _random, stop);
        var takeover = new Takeover(closing.Site, closing.Cluster, IsSwitch: true, restore);
        if (await _log.TryTransferAsync(closing, target.Name, takeover, point, stop) is { } promoting)
            await _follower.ApplyAsync(promoting);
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

    private async Task<string?> FindUnconfirmedAsync(
        SiteRecord record, IEnumerable<BrokerId> brokers, CancellationToken stop)
    {
        string? problem = null;
        foreach ((BrokerId broker, Task<string?> call) in brokers.Select(id => (id, CallAsync(id))).ToArray())
        {
            if (await call == Lagging)
                problem ??= $"broker {broker} has records that no majority has replicated";
            else if (await call != $"{record.Number}")
                problem ??= $"broker {broker} does not take part; check that it runs with site.name";
        }

        return problem;

        async Task<string?> CallAsync(BrokerId broker) => broker == _own.Broker
            ? await ApplyAsync(record)
            : (await _host.Mesh.SendAsync(broker, ApplyCall, record.Encode(), CallTimeout, stop)).Value;
    }

    private Task CloseAsync(SiteRecord record, CancellationToken stop) => AppendAsync(
        record.Next(SitePhase.Closing, Now) with { Target = record.Target, Participants = LiveBrokers }, stop);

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
