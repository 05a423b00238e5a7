using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Node;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.Sites;

/// <summary>
/// Makes a broker obey the site log, from before it opens its data directory: it serves, closes its clients, or
/// retires. Clients that were closed are served again only by a new broker in the same process. Thread-safe.
/// </summary>
internal sealed partial class SiteFollower(
    SiteLog log, SiteDirectory directory, SiteHost host, SiteOptions options, ILogger logger) : IDisposable
{
    /// <summary>Without a lease, a broker serves if the store has not responded in this time.</summary>
    private static readonly TimeSpan FirstReadTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Clients are refused for at most this long before a switch is given up.</summary>
    public static readonly TimeSpan ClosingTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan WarningDelay = TimeSpan.FromSeconds(30);

    private readonly TimeProvider _time = host.Environment.Time;
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private readonly Pulse _polled = new();
    private volatile SiteRecord? _record = directory.Record;
    private volatile string? _error;
    private volatile bool _hasPolled;
    private volatile bool _wasConfirmed;
    private long? _appendedAfter;
    private bool _hasStarted;
    private long? _closedAt;
    private Task _closure = Task.CompletedTask;
    private ClusterId _cluster = directory.ReadCluster();
    private ClusterId? _lineage;
    private PeerMesh? _mesh;
    private long _confirmedAt = host.Environment.Time.GetTimestamp();

    /// <summary>The newest record that applies to this broker; null if it knows none.</summary>
    public SiteRecord? Record => _record;

    /// <summary>Whether the last poll has read the store, which has no record or the broker's own.</summary>
    public bool IsConfirmed => _hasPolled && _error is null;

    public string? Problem => Silence > WarningDelay
        ? $"this broker would not learn of a failover: {_error ?? "the store does not respond"}"
            + (_record?.Vote == ClosingVote.Prepared ? $". {SiteDirectory.ResumeAdvice}" : "")
        : null;

    /// <summary>How long this broker has refused clients for a switch; zero if it does not.</summary>
    public TimeSpan ClosedFor
    {
        get
        {
            lock (_gate)
                return _closedAt is { } at ? _time.GetElapsedTime(at) : TimeSpan.Zero;
        }
    }

    /// <summary>The <see cref="Record"/> is at most this old; null if it may be from before this run.</summary>
    public TimeSpan? MaxRecordAge
    {
        get
        {
            lock (_gate)
                return _appendedAfter is { } after ? _time.GetElapsedTime(after) : null;
        }
    }

    private TimeSpan Silence => _time.GetElapsedTime(Volatile.Read(ref _confirmedAt));

    private bool HasLease => options.Lease > TimeSpan.Zero;

    /// <summary>Returns once the broker may continue its start.</summary>
    /// <exception cref="RefusedByClusterException">Its site has retired.</exception>
    public async Task StartAsync(CancellationToken stop)
    {
        _lineage = _record?.Lineage;
        _ = GuardAsync(PollAsync);
        TimeSpan timeout = HasLease ? Timeout.InfiniteTimeSpan
            : _record?.Vote == ClosingVote.Abandoned ? SiteLog.PollInterval
            : FirstReadTimeout;
        if (HasLease)
            host.Report("waiting for the site log, because of site.lease.ms; the broker's log has the cause");
        await _polled.UntilAsync(() => HasLease ? IsConfirmed : _hasPolled, timeout, _time, stop);
        if (directory.IsRetired)
            throw SiteChangedException.Refusal($"Site '{options.Name}' has retired.");
        if (HasLease)
            _ = GuardAsync(EnforceLeaseAsync);
        lock (_gate)
            (_closure, _hasStarted) = (CloseIfDueAsync(), true);
    }

    /// <summary>Call it once the broker has joined its cluster, before it opens a replica.</summary>
    /// <exception cref="RefusedByClusterException">It has formed another cluster than the site's.</exception>
    public void Identify(ClusterImage image, PeerMesh mesh)
    {
        lock (_gate)
        {
            if (_record is { } known && known.RoleOf(image.ClusterId) == SiteRole.Retired)
            {
                throw new RefusedByClusterException(
                    $"According to {log.Store.Url}, site '{known.Site}' runs cluster {known.Cluster}, but these "
                    + "brokers have formed a new one. Empty their data directories. Then give a standby a site.name "
                    + "of its own, or, if the site has lost its disks, fail over or run 'broker restore'.");
            }

            (_cluster, _lineage, _mesh) = (image.ClusterId, image.Lineage, mesh);
            _closure = CloseIfDueAsync();
        }
    }

    /// <summary>Waits for the next poll, or for a record that has arrived another way.</summary>
    public Task NextAsync(CancellationToken cancellation) =>
        _polled.Next.WithinAsync(SiteLog.PollInterval, _time, cancellation);

    /// <summary>Acts on a record that is in the store. The task completes once the broker behaves as it says.</summary>
    /// <exception cref="IOException">The record could not be stored, so a restart would forget it.</exception>
    public Task ApplyAsync(SiteRecord record)
    {
        lock (_gate)
        {
            if (_stop.IsCancellationRequested || record.Number <= _record?.Number || !Concerns(record)
                || MustCancel(record))
            {
                return _closure;
            }

            if (record.RoleOf(_cluster) == SiteRole.Retired)
            {
                _ = host.Clients.CloseAsync("the site has retired");
                directory.Retire(record);
                _record = record;
                host.Fail(SiteChangedException.Refusal(
                    $"Site '{options.Name}' has retired, because site '{record.Site}' has taken over."));
                return _closure;
            }

            if (_cluster.IsEmpty && record.Site != options.Name)
            {
                host.Fail(SiteChangedException.Refusal($"Site '{record.Site}' has taken over."));
                return _closure;
            }

            directory.Save(record);
            (_record, _lineage) = (record, record.Lineage);
            _appendedAfter = _wasConfirmed ? Volatile.Read(ref _confirmedAt) : null;
            LogRecord(logger, record.Site, record.Phase, record.Note.Length > 0 ? $": {record.Note}" : "");
            _closure = CloseIfDueAsync();
            _polled.Fire();
            return _closure;
        }
    }

    /// <summary>Promises not to serve again before a later record. False if the broker has given that one up.</summary>
    /// <exception cref="IOException">The vote could not be stored.</exception>
    public bool TryPrepare(long closing) => TryVote(closing, ClosingVote.Prepared);

    public void Dispose()
    {
        lock (_gate)
            _stop.Cancel();
    }

    // A wrong remote.storage.url must not retire a cluster.
    private bool Concerns(SiteRecord record) => _lineage is { } lineage
        ? record.Lineage == lineage || record.Replaces(_cluster)
        : _cluster.IsEmpty ? record.Site == options.Name
        : record.RoleOf(_cluster) != SiteRole.Retired || record.Replaces(_cluster) || record.Lineage == _cluster.Root();

    // A resumed broker has accepted records since the switch's point, so it takes no further part in that switch.
    private bool MustCancel(SiteRecord record) => _record?.Vote == ClosingVote.Resumed && (record.CanBeUndone
        ? record.Replaces(_cluster)
        : record.Phase == SitePhase.Closing && record.RoleOf(_cluster) != SiteRole.Retired);

    /// <summary>Null if another record has come first.</summary>
    private async Task<SiteRecord?> TryCancelAsync(SiteRecord record, CancellationToken stop)
    {
        string reason = $"an operator resumed site '{options.Name}' while the store was unreachable";
        if (record.CanBeUndone)
            return await log.TryUndoAsync(record, reason, _time.GetUtcNow(), stop);
        SiteRecord active = record.Next(SitePhase.Active, _time.GetUtcNow(), reason);
        return await log.TryAppendAsync(active, stop) ? active : null;
    }

    private async Task CloseIfDueAsync()
    {
        if (_record is not { Phase: SitePhase.Closing, IsGivenUp: false } closing)
        {
            _closedAt = null;
            return;
        }

        if (_closedAt is null)
        {
            _closedAt = _time.GetTimestamp();
            _ = GuardAsync(AbandonIfDueAsync);
        }

        // A broker that is starting must not serve at all.
        if (_hasStarted && host.Clients.Reason is null)
            await host.Clients.AnnounceAsync(_time);
        await host.Clients.CloseAsync($"the site is switching to site '{closing.Target}'");
        await (_mesh?.AdmitOnlyAsync(closing.Participants) ?? Task.CompletedTask);
    }

    private bool TryVote(long closing, ClosingVote vote)
    {
        lock (_gate)
        {
            if (_stop.IsCancellationRequested || _record is not { Phase: SitePhase.Closing } record
                || record.Number != closing)
            {
                return false;
            }

            if (record.Vote == ClosingVote.Undecided)
            {
                directory.Save(record with { Vote = vote });
                _record = record with { Vote = vote };
            }

            return _record.Vote == vote;
        }
    }

    // With a working store, a cancellation comes first.
    private async Task AbandonIfDueAsync(CancellationToken stop)
    {
        await Task.Delay(ClosingTimeout + SiteLog.PollInterval, _time, stop);
        for (; ClosedFor > ClosingTimeout; await Task.Delay(SiteLog.PollInterval, _time, stop))
        {
            if (TryVote(_record!.Number, ClosingVote.Abandoned) || directory.IsResumeRequested(_record))
            {
                host.Fail(SiteChangedException.Refusal(
                    $"Site '{options.Name}' has given up its switch without the store, and restarts."));
                return;
            }
        }
    }

    private async Task PollAsync(CancellationToken stop)
    {
        while (true)
        {
            (long began, SiteRecord? known, string? logged) = (_time.GetTimestamp(), _record, _error);
            try
            {
                SiteRecord? latest = await log.LatestAsync(known, stop);
                while (latest is not null && MustCancel(latest))
                    latest = await TryCancelAsync(latest, stop) ?? await log.LatestAsync(null, stop);
                if (latest is not null)
                    _ = ApplyAsync(latest);
                _error = (latest is null ? known is null : Concerns(latest) && latest.Number >= (known?.Number ?? 0))
                    ? null
                    : $"{log.Store.Url} lacks this cluster's site log. Check remote.storage.url and any mount, and "
                        + "that only one site has created a cluster. If the store was replaced, stop all brokers, and "
                        + "delete site/record in their data directories";
            }
            catch (IOException failure)
            {
                _error = failure.Message;
            }

            if (_error is null)
                Confirm(began);
            else if (logged is null)
                LogUnreadable(logger, _error);
            _hasPolled = true;
            _polled.Fire();
            TimeSpan pause = _record is { IsSwitching: true } or { CanBeUndone: true }
                ? SiteLog.FastPollInterval
                : SiteLog.PollInterval;
            await Task.Delay(pause, _time, stop);
        }
    }

    private void Confirm(long at)
    {
        Volatile.Write(ref _confirmedAt, at);
        _wasConfirmed = true;
        lock (_gate)
        {
            if (host.Clients.Reason is not null && (_record?.RoleOf(_cluster) ?? SiteRole.Serving) == SiteRole.Serving
                && (!HasLease || Silence < options.Lease) && !_stop.IsCancellationRequested)
            {
                host.Fail(SiteChangedException.Refusal($"Site '{options.Name}' is active again, and restarts."));
            }
        }
    }

    private async Task EnforceLeaseAsync(CancellationToken stop)
    {
        while (options.Lease - Silence is { Ticks: > 0 } left)
            await Task.Delay(left + TimeSpan.FromMilliseconds(1), _time, stop);
        LogLeaseExpired(logger, _error ?? "no response");
        await host.Clients.CloseAsync("site.lease.ms has expired, because the store is unreachable");
    }

    private async Task GuardAsync(Func<CancellationToken, Task> work)
    {
        try
        {
            await work(_stop.Token);
        }
        catch (Exception failure)
        {
            if (!_stop.IsCancellationRequested)
                host.Fail(failure);
        }
    }

    [LoggerMessage(4700, LogLevel.Information, "Site '{Site}' is in phase {Phase}{Note}")]
    private static partial void LogRecord(ILogger logger, string site, SitePhase phase, string note);

    [LoggerMessage(4703, LogLevel.Warning, "Cannot read the site log, retrying: {Error}")]
    private static partial void LogUnreadable(ILogger logger, string error);

    [LoggerMessage(4701, LogLevel.Error, "site.lease.ms has expired, so clients are refused: {Error}")]
    private static partial void LogLeaseExpired(ILogger logger, string error);
}
