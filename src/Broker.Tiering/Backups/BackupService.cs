using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Discarding;
using Broker.Server.Extensions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Security;
using Broker.Tiering.Restoring;
using Broker.Tiering.Retaining;
using Broker.Tiering.Stores;
using Broker.Tiering.Verifying;
using Microsoft.Extensions.Logging;

namespace Broker.Tiering.Backups;

/// <summary>Runs a broker's backup agent, and writes the backup points while the broker leads the metadata.</summary>
internal sealed class BackupService : IBackupCluster
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan BarrierTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(250);

    /// <summary>How long attempts fail before a point does without some leaders. Outlasts an election.</summary>
    private static readonly TimeSpan CarryDelay = TimeSpan.FromSeconds(5);

    private readonly StorageHost _host;
    private readonly BackupOptions _options;
    private readonly TimeProvider _time;
    private readonly BackupArchive _archive;
    private readonly BackupHorizon _horizon;
    private readonly BackupMonitor _monitor;
    private readonly Random _random;
    private readonly RepairRequests _repairs;
    private readonly ScrubService _scrub;
    private readonly Pulse _requests = new();
    private BackupAgent _agent = null!;
    private CancellationToken _stopping;
    private BackupPoint? _latest;
    private long? _failingSince;

    private volatile BackupPoint? _latestOwn;
    private TaskCompletionSource<BackupPoint?>? _requested;

    public BackupService(StorageHost host, IObjectStore store, RepairRequests repairs)
    {
        (_host, _options, _time) = (host, host.Context.Options.Backup, host.Time);
        _archive = new BackupArchive(store);
        _horizon = new BackupHorizon(_archive);
        _random = new Random(_options.IsEnabled ? host.Context.Random.Next() : 0);
        ILogger logger = host.Context.Loggers.CreateLogger("Broker.Backup");
        _monitor = new BackupMonitor(_options, () => IsLeader, _time, logger);
        _repairs = repairs;
        _scrub = new ScrubService(host, _archive, repairs, () => IsLeader ? _latestOwn : null, logger);
    }

    /// <summary>Null if backups are off.</summary>
    public BackupHorizon? Horizon => _options.IsEnabled ? _horizon : null;

    /// <summary>Why the last attempt at a point failed; null if it succeeded.</summary>
    public string? Failure => _monitor.Failure;

    /// <summary>How long attempts fail before a point does without its proof. Outlasts a restart.</summary>
    private TimeSpan UnprovenDelay => 3 * (CarryDelay + _options.Interval);

    private PointRetention Retention => PointRetention.Of(_host.Options.Backup, _host.Cluster.Image);

    private bool IsLeader => _host.Watch.Leadership.Leader == _host.Context.Options.Id;

    /// <summary>Call it once the broker's replicas are open.</summary>
    public void Start()
    {
        if (!_options.IsEnabled)
            return;

        _monitor.Register(_host.Health, _host.Meter);
        _host.Run(ServeAsync);
        _host.Run(LeadAsync);
        _host.Run(TrackHorizonAsync);
        _scrub.Start();
    }

    /// <summary>Makes one attempt at a point that is cut after this call. Null if it fails. Thread-safe.</summary>
    public Task<BackupPoint?> WritePointAsync()
    {
        var request = new TaskCompletionSource<BackupPoint?>(TaskCreationOptions.RunContinuationsAsynchronously);
        request = Interlocked.CompareExchange(ref _requested, request, null) ?? request;
        _requests.Fire();
        return request.Task;
    }

    async Task<ClusterImage> IBackupCluster.ReadImageAsync(CancellationToken cancellation) =>
        await _host.Cluster.BarrierAsync(BarrierTimeout, cancellation) && IsLeader
            ? _host.Cluster.Image
            : throw new BackupException("The metadata quorum has no stable leader.");

    async Task<BackupResponse> IBackupCluster.CallAsync(
        BrokerId broker, BackupRequest request, CancellationToken cancellation)
    {
        if (broker == _host.Context.Options.Id)
            return await _agent.HandleAsync(request, cancellation);

        PeerResult<BackupResponse> reply = await _host.Mesh.SendAsync(
            broker, BackupRequest.Call, request, CallTimeout, cancellation);
        return reply.Value is { } response
            ? response.From(broker)
            : new BackupResponse
            {
                Error = $"The call failed ({reply.Status}). Check that it runs with the same remote.storage.url and "
                    + "backup.enable.",
            };
    }

    private async Task ServeAsync(CancellationToken stopping)
    {
        using var disk = new DiskReads(_host.Context.Scheduler, 1, "backup");
        int width = Math.Clamp(HeapShare.Backup.Of(_host.Context.Options.Resources) / ChunkPlan.ChunkBytes, 2, 16);
        var resources = new UploadResources(_archive, disk, width, NewId, _monitor.Uploaded)
        {
            IsLost = _repairs.IsLost,
        };
        _agent = new BackupAgent(_host.Cluster, _host, resources, _repairs, _options.MaxPause, _time);
        _stopping = stopping;
        _host.Mesh.Serve(BackupRequest.Call, (_, request, _) => HandleAsync(request));
        try
        {
            while (true)
            {
                await Task.Delay(5 * Poll, _time, stopping);
                await _agent.ExpireAsync(isStopping: false);
            }
        }
        finally
        {
            await _agent.ExpireAsync(isStopping: true);
        }
    }

    private async ValueTask<BackupResponse> HandleAsync(BackupRequest request)
    {
        _monitor.Learn(request.Latest);
        try
        {
            return await _agent.HandleAsync(request, _stopping);
        }
        catch (OperationCanceledException)
        {
            return new BackupResponse { Error = "It is shutting down." };
        }
    }

    private async Task TrackHorizonAsync(CancellationToken stopping)
    {
        while (true)
        {
            await Task.Delay(_options.Interval / 2, _time, stopping);
            await _horizon.RefreshAsync(stopping);
        }
    }

    private async Task LeadAsync(CancellationToken stopping)
    {
        TimeSpan period = _options.Interval / 2;
        TimeSpan retry = FirstRetry;
        Task sweep = Task.CompletedTask;
        var audit = new AuditLog(_host.Context.Loggers.CreateLogger(AuditLog.Category));
        try
        {
            for (TimeSpan wait = Min(period, Poll); ;)
            {
                await _requests.UntilAsync(() => Volatile.Read(ref _requested) is not null, wait, _time, stopping);
                TaskCompletionSource<BackupPoint?>? request = Interlocked.Exchange(ref _requested, null);
                (long begun, bool leads) = (_time.GetTimestamp(), IsLeader);
                BackupPoint? point = leads ? await TryWritePointAsync(stopping) : null;
                request?.SetResult(point);
                if (!leads)
                {
                    (wait, retry, _latest, _failingSince) = (Min(period, Poll), FirstRetry, null, null);
                    _latestOwn = null;
                    _monitor.Follow();
                }
                else if (point is not null)
                {
                    if (sweep.IsCompleted && point.Number % Retention.PointsPerSweep == 0)
                    {
                        await sweep;
                        sweep = SweepAsync(point, stopping);
                    }

                    if (point.Number % AuditNotes.PointsPerPass == 0 && audit.LogsChanges)
                        await new AuditNotes(_archive).DeliverAsync(audit, stopping);

                    // Even late points leave transactions some time between pauses.
                    (wait, retry) = (period - Min(_time.GetElapsedTime(begun), period * 0.9), FirstRetry);
                }
                else
                {
                    (wait, retry) = (Min(retry, period), Min(2 * retry, period));
                }
            }
        }
        finally
        {
            await Waiting.FirstAsync(sweep);
        }
    }

    private async Task<BackupPoint?> TryWritePointAsync(CancellationToken stopping)
    {
        try
        {
            long latest = await _archive.LatestNumberAsync(stopping);
            TimeSpan failing = _failingSince is { } since ? _time.GetElapsedTime(since) : TimeSpan.Zero;

            // The last points of a lost predecessor may stay unreadable, which must not stop this cluster's backups.
            if (_latest?.Number != latest)
            {
                _latest = latest == 0 ? null
                    : failing >= CarryDelay && _latestOwn is null ? await _archive.FindDeliveredAsync(stopping)
                    : await _archive.FindReadableAsync(stopping);
            }

            if (_latest?.Cluster == _host.Cluster.Image.ClusterId)
                _monitor.Learn((_latestOwn = _latest).Time);
            else if (_latest is not null)
                await RequireSuccessorAsync(_latest, stopping);

            // An earlier point than the latest may have lost objects, so it serves only to carry partitions.
            BackupPoint? previous = _latest;
            if (previous is { IsComplete: true } && previous.Number != latest && failing < CarryDelay)
                previous = null;
            var request = new BackupRequest(NewId(), latest + 1, previous?.Number ?? 0, _monitor.Latest)
            {
                MayCarry = previous is { IsComplete: false } || failing >= CarryDelay,
            };
            var round = new BackupRound(this, request, previous, _time)
            {
                // Without the previous point, the only backup of a leaderless partition would expire.
                MayBeUnproven = (previous is not null || latest == 0)
                    && (previous is { IsUnproven: true } || failing >= UnprovenDelay),
            };
            BackupPoint point = await round.RunAsync(stopping);

            // The conditional write alone would let a stalled former leader reuse the number of a deleted point.
            if (await _archive.LatestNumberAsync(stopping) != latest)
                throw new BackupException("Another metadata leader has written a backup point meanwhile.");
            await _archive.WritePointAsync(point, stopping);
            _monitor.Succeeded(point, round.Absence);
            _failingSince = null;
            return _latestOwn = _latest = point;
        }
        catch (IOException failure)
        {
            _monitor.Failed(failure.Message);
            _failingSince ??= _time.GetTimestamp();

            // The store may have corrupted the point, which the agents then cannot read.
            _latest = null;
            return null;
        }
    }

    // The points of a cluster that started empty would soon replace the only backups of a lost one. A restored or
    // recovered cluster has a new id too, but continues the same data.
    private async Task RequireSuccessorAsync(BackupPoint latest, CancellationToken stopping)
    {
        ClusterImage image = await ((IBackupCluster)this).ReadImageAsync(stopping);
        if (latest.Partitions.IsEmpty || latest.Partitions.Keys.Any(id => IsKnown(id.Topic))
            || (await new RestoreLog(_archive.Store).LatestAsync(stopping))?.Cluster == image.ClusterId)
        {
            return;
        }

        throw new BackupException(
            $"{_archive.Store.Url} holds the backups of cluster {latest.Cluster}, which new points would replace. To "
            + "get its data back, run 'broker restore' with empty data directories. Otherwise use another "
            + "remote.storage.url, or delete backup/ there.");

        bool IsKnown(TopicId topic) => image.FindTopic(topic) is not null || image.DeletedTopics.ContainsKey(topic);
    }

    private async Task SweepAsync(BackupPoint latest, CancellationToken stopping)
    {
        if (_host.Discards.Rules() is not { } rules)
            return;

        var retention = PointRetention.Of(rules);
        string rule = rules.Explain("backup.retained.points", "backup.retained.hours", "backup.retained.days");
        try
        {
            await BackupSweep.RunAsync(
                _archive, latest, retention, stopping,
                () => _host.Discards.Rules() is { } current && retention.KeepsAllOf(PointRetention.Of(current)),
                count => rules.Log.Add("backups", DiscardReason.BackupPoints, count, rule));
            _monitor.Swept(null);
        }
        catch (IOException failure)
        {
            _monitor.Swept(failure.Message);
        }
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private Guid NewId()
    {
        lock (_random)
            return RandomGuid.Next(_random);
    }
}
