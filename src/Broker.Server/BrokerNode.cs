using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Broker.Metadata;
using Broker.MetadataQuorum;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Admin;
using Broker.Server.Budgets;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Controller.Copies;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Extensions;
using Broker.Server.Handlers.Departing;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Network;
using Broker.Server.Network.Tunnels;
using Broker.Server.Node;
using Broker.Server.Partitions.Reading;
using Broker.Server.Queues.Messaging;
using Broker.Server.Recovery;
using Broker.Server.Recovery.Rollbacks;
using Broker.Server.Routing;
using Broker.Server.Routing.Schemas;
using Broker.Server.Services;
using Broker.Server.Timing;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server;

// The startup order. Each step depends on the previous ones:
//   bind the addresses         so that a port conflict is reported before anything is written; clients are refused
//   wait for the site          with site.name, the host is a standby until its site is the active one
//   open the data directory    lock it, and check that it belongs to this broker
//   start the peer mesh        other brokers can connect; no vote is granted yet
//   recover                    only after 'broker recover', which can also end any later step with a restart
//   meet the peers             they may have seen a later state of this data directory
//   open the metadata log      bootstrap or join the quorum, and learn the cluster id
//   reach the floor            the metadata leader raises the feature level of an old release's data
//   register                   the cluster knows this process, and the local image has all earlier records;
//                              without a metadata leader, use the newest image that this broker or a peer has
//   record this run            so that peers can tell this data directory from an older copy
//   agree on the cluster time  before anything is timestamped or expired
//   start the replicas         not earlier: an older image would make valid replicas look stray
//   confirm the site           a switch can be undone until its new cluster has come this far
//   serve clients              ready once every partition that this broker leads can serve requests

/// <summary>One broker: composes its components and runs them from startup to controlled shutdown.</summary>
public sealed class BrokerNode
{
    private readonly BrokerOptions _options;
    private readonly BrokerEnvironment _environment;
    private readonly IPeerNetwork _plainNetwork;
    private readonly ClusterClock _clock;
    private readonly ILogger _logger;
    private readonly PartitionLoggers _loggers;
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TaskCompletionSource<Exception> _fatal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ControlledShutdown _shutdown;
    private readonly NodeFailures _failures;
    private readonly MetricSnapshots _snapshots;
    private readonly NextStart _nextStart;
    private volatile NodeControl? _control;
    private volatile MeshMetadataChannel? _metadataChannel;
    private volatile PeerTopology? _topology;
    private volatile NodeReplicas? _replicas;
    private volatile RollbackGuard? _rollbacks;
    private volatile RememberedCluster? _remembered;
    private volatile FeatureFloor? _floor;
    private volatile StartupRecovery? _recovery;
    private volatile bool _isReady;
    private volatile bool _hasBeenReady;
    private volatile StrongBox<string?>? _standbyProblem;

    public BrokerNode(BrokerOptions options, BrokerEnvironment environment)
    {
        _options = ThreadSettings.Apply(
            DerivedDefaults.Apply(options, environment.Limits),
            environment.Threads with
            {
                GroupLoops = environment.Replicas.OwnerLoops,
                DiskLoops = environment.Replicas.DiskLoops,
            });
        environment.Scheduler.UseNetworkThreads(_options.Threads.Network);
        _plainNetwork = environment.PeerNetwork;
        Security = new NodeSecurity(_options, environment, () => Cluster!);
        _nextStart = new NextStart(options, Security, environment);
        _loggers = new PartitionLoggers(
            environment.Loggers,
            new PartitionNames(() => Cluster?.Image ?? ClusterImage.Empty),
            environment.SummarizesLogs ? new LogBursts(environment.Time) : null);
        _clock = new ClusterClock(environment.Time, environment.SkippedTime)
        {
            Ticks = new TickClock(environment.Scheduler.WithNetworkTimers(environment.Time)),
            Locks = environment.SkippedLockTime,
        };
        _environment = environment with { PeerNetwork = Security.PeerNetwork, Loggers = _loggers, Time = _clock };
        Disk = new DiskMonitor(
            options.Id, options.DiskStallTimeout, _clock.Ticks, environment.Scheduler,
            environment.Loggers.CreateLogger("Broker.Storage"));
        _environment = _environment with { Files = new MonitoredFileSystem(environment.Files, Disk.Activity) };
        _shutdown = new ControlledShutdown(new ShutdownOptions(), environment.Time);
        _logger = environment.Loggers.CreateLogger("Broker.Node");
        _snapshots = new MetricSnapshots(environment.NewMeter, environment.Scheduler, environment.Time);
        _environment = _environment with { NewMeter = _snapshots.NewMeter };
        _failures = new NodeFailures(
            options.Id, new CrashReports(_environment.Files, _options, environment.Time, _logger), _loggers.Names,
            _loggers.CreateLogger("Broker.Node"));
        Clients = new ClientAccess(canClose: options.Site.Name is not null);
        ResourceLog.Report(_logger, options, _options);
        Context = new ExtensionContext(
            _options, _clock, environment.Scheduler, environment.Random, _loggers, environment.Listen,
            Security.HttpSecurity);
    }

    internal ExtensionContext Context { get; }

    internal NodeSecurity Security { get; }

    internal DiskMonitor Disk { get; }

    internal ClientAccess Clients { get; }

    /// <summary>Null until the broker has joined the metadata group.</summary>
    internal StateBudgets? Budgets => _control?.Budgets;

    /// <summary>Set before the broker becomes ready.</summary>
    internal BrokerReports? Reports { get; private set; }

    internal BrokerOptions Options => _options;

    /// <summary>Set before the broker is ready.</summary>
    internal ExtensionHost? Host { get; private set; }

    /// <summary>For tests. Extensions use <see cref="Host"/>.</summary>
    internal NodeServices? Services { get; private set; }

    /// <summary>For tests. Set before the broker is ready.</summary>
    internal SkippedTimeouts? Timeouts { get; private set; }

    /// <summary>For tests.</summary>
    internal NodeReplicas? Replicas => _replicas;

    /// <summary>Set when the broker binds its addresses.</summary>
    internal NodeExtensions? Extensions { get; private set; }

    /// <summary>Where clients reach the schema registry. Null without its listener, and until that is bound.</summary>
    public Uri? SchemaRegistryUrl => Extensions?.Find<ISchemaRegistry>()?.Url;

    /// <summary>
    /// Completes when the broker accepts clients and all partitions that it leads can serve requests.
    /// </summary>
    public Task Ready => _ready.Task;

    /// <summary>True from the completion of <see cref="Ready"/> until the broker begins to stop.</summary>
    public bool IsReady => _isReady && Clients.Reason is null;

    /// <summary>
    /// Whether the broker waits for its site to become the active one. <see cref="IsCaughtUp"/> then means that it
    /// could take over.
    /// </summary>
    public bool IsStandby => _standbyProblem is not null;

    /// <summary>
    /// Whether another broker can safely be stopped: this one serves clients, has caught up, and counts towards the
    /// majorities of its partitions and of the metadata quorum. This is the result of <c>/health/ready</c>. Any thread.
    /// </summary>
    public bool IsCaughtUp => NotReadyReason is null;

    /// <summary>Why <see cref="IsCaughtUp"/> is false; otherwise null. Any thread.</summary>
    public string? NotReadyReason => _standbyProblem is { } standby ? standby.Value
        : Clients.Reason is { } closed ? closed
        : _isReady ? Readiness!.Obstacle
        : _hasBeenReady ? "shutting down"
        : _recovery?.Obstacle is { } recovering ? recovering
        : MetadataLeader == BrokerId.None || _floor?.Obstacle is not null ? MetadataObstacle
        : Readiness?.Obstacle ?? _control?.Lifecycle.Refusal ?? "registering with the cluster and recovering logs";

    private string MetadataObstacle => _floor?.Obstacle ?? _rollbacks?.Obstacle ?? _remembered?.Obstacle
        ?? _metadataChannel?.Obstacle ?? "starting, or waiting for a majority of the metadata voters";

    /// <inheritdoc cref="SurvivorReport.Obstacle"/>
    private string? ClusterObstacle => !IsReady || Cluster is not { } view ? NotReadyReason ?? "starting"
        : MetadataLeader == BrokerId.None ? "it knows no metadata leader"
        : view.Image.Topics.Values.Sum(topic => Enumerable.Range(0, topic.Partitions.Count)
            .Count(index => view.IsOffline(topic, index))) is > 0 and var count ? $"offline partitions: {count}"
        : null;

    /// <summary>Set before the broker serves clients.</summary>
    internal NodeReadiness? Readiness { get; private set; }

    /// <summary>The cluster as this broker sees it; null until it has joined the metadata group.</summary>
    internal IClusterView? Cluster => _control?.View;

    /// <summary>Null until the broker begins to join the metadata group.</summary>
    internal PeerTopology? Topology => _topology;

    /// <summary>The metadata leader, as far as this broker knows.</summary>
    internal BrokerId MetadataLeader => _control?.Watch.Leadership.Leader ?? BrokerId.None;

    /// <summary>
    /// Whether this broker's replica of a partition is running and counts towards its majority, that is, does not
    /// abstain because it may have lost data.
    /// </summary>
    internal bool Counts(PartitionId partition) => _replicas?.Counts(partition) == true;

    /// <summary>Whether this broker's replica of a partition knows that all entries in its log are committed.</summary>
    internal bool IsLevel(PartitionId partition) => _replicas?.IsLevel(partition) == true;

    /// <summary>Whether this broker's replica of a partition serves consumers although it knows no leader.</summary>
    internal bool ServesWithoutLeader(PartitionId partition) => _replicas?.ServesWithoutLeader(partition) == true;

    /// <summary>
    /// Applies the delays, expiries, lock timeouts and retention that are due in the partitions that this broker leads,
    /// without waiting for their timers. Call it after <see cref="BrokerEnvironment.SkippedTime"/> has grown.
    /// </summary>
    /// <returns>Null if everything has taken effect. Otherwise the obstacle, and the call can be repeated.</returns>
    internal Task<string?> RunDueWorkAsync(CancellationToken cancellation) =>
        DueWork?.RunAsync(cancellation) ?? Task.FromResult<string?>("it is starting or stopping");

    /// <summary>Null unless the broker is ready.</summary>
    internal DueWork? DueWork => _isReady && _replicas is { } replicas ? new(replicas, Cluster!) : null;

    /// <summary>The number of partitions led by this broker that have a learner catching up.</summary>
    internal int Filling => _replicas?.Filling ?? 0;

    /// <summary>The effective topic settings of this broker's replica of a partition; null if there is none.</summary>
    internal TopicSettings? SettingsOf(PartitionId partition) => _replicas?.Partitions.Find(partition)?.Settings;

    /// <summary>
    /// Starts the broker, serves until <paramref name="stop"/> is cancelled, then transfers its leaderships and stops.
    /// Throws the error that prevented startup or ended the broker. After a failed flush, no leadership is transferred
    /// and nothing is flushed again.
    /// </summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            await Disk.SuperviseAsync(
                () => OpenAndServeAsync(stop), () => stop.IsCancellationRequested || _fatal.Task.IsCompleted);
        }
        catch (RefusedByClusterException refused)
            when (refused.InnerException
                is ClusterFence.RestartRequired or RollbackGuard.Detected or NodeAdmission.MetadataExpired
                or SurvivorService.Ordered)
        {
            // HTTP requests that are still in flight use the cluster view of a run that has served.
            (_control, _replicas, Readiness) = (Ready.IsCompleted ? _control : null, null, null);
            _hasBeenReady = false;
            _fatal = new(TaskCreationOptions.RunContinuationsAsynchronously);
            await RunAsync(stop);
        }
        catch (NewerVersionException newer)
        {
            throw new RefusedByClusterException(newer.Message, newer);
        }
        finally
        {
            _loggers.Flush();
        }
    }

    /// <summary>
    /// Ends the broker without a controlled shutdown, as after a fatal error: <see cref="RunAsync"/> throws
    /// <paramref name="reason"/>. Any thread.
    /// </summary>
    public void Abort(Exception reason) => Fail(reason);

    /// <summary>
    /// Writes the crash report for an exception that is about to end the process, if the broker is running and
    /// <see cref="BrokerEnvironment.KeepsCrashReports"/> is set. Any thread; blocks on the disk.
    /// </summary>
    public void ReportCrash(Exception unhandled) => _failures.Reports.End(unhandled);

    private async Task OpenAndServeAsync(CancellationToken stop)
    {
        NodeLog.Starting(_logger, _options.Id, ProductVersion.Build);
        using NodeListeners listeners = NodeListeners.Bind(_options, _environment);
        using NodeExtensions extensions = Extensions = new NodeExtensions(_environment.Extensions, Context);
        Clients.StopOthers = extensions.StopAsync;
        if (_options.Site.Name is not null)
            await WaitForSiteAsync(extensions.Find<ISiteMember>()!, stop);

        // The disk monitor can abort a startup on a hung disk only if the startup does not block its caller.
        if (Disk.IsEnabled)
            await Task.Yield();
        using DataDirectory directory = DataDirectory.Open(
            _environment.Files, _options.DataDirectory, _options.Id, _environment.Random);
        var fence = new ClusterFence(_environment.Files, directory, Fail);
        fence.Check();
        if (_environment.KeepsCrashReports)
            _failures.Reports.Begin(_environment.BootId);
        try
        {
            await RunOnAsync(directory, fence, listeners, extensions, stop);
        }
        catch (RefusedByClusterException refused) when (refused.InnerException is RollbackGuard.Detected detected)
        {
            RollbackGuard.Reset(directory, _options.Id, detected, _environment);
            throw;
        }
        catch (RefusedByClusterException refused) when (refused.InnerException is SurvivorService.Ordered ordered)
        {
            new SurvivorFiles(_environment.Files, directory, _options.Id).Execute(ordered.Order);
            throw;
        }
        catch (Exception failure) when (failure is not OperationCanceledException || !stop.IsCancellationRequested)
        {
            Fail(failure);
            throw;
        }
        finally
        {
            _failures.End();
        }
    }

    private async Task WaitForSiteAsync(ISiteMember site, CancellationToken stop)
    {
        var health = new HealthConditions();
        using var metrics = new NodeMetrics(_options, _environment);
        metrics.ObserveHealth(health);
        await Task.Yield();
        var probe = new HostProbe(_options, _environment, _plainNetwork, Security);
        await site.WaitUntilActiveAsync(
            new(_environment, Clients, health, metrics.Meter, probe, problem => _standbyProblem = new(problem), Fail),
            stop);
        _standbyProblem = null;
    }

    private async Task RunOnAsync(
        DataDirectory directory, ClusterFence fence, NodeListeners listeners, NodeExtensions extensions,
        CancellationToken stop)
    {
        using var storage = new NodeStorage(directory, _environment, _options);
        var health = new HealthConditions();
        Disk.Register(health);
        _failures.Reports.Register(health);
        using var metrics = new NodeMetrics(_options, _environment);
        metrics.ObserveNode(this);
        metrics.ObserveHealth(health);
        Security.Observe(health, metrics.Meter);
        metrics.ObserveDiskUsage(storage.Usage);
        storage.Usage.Register(health);
        var identity = new NodeIdentity(
            _options.Id, directory.Incarnation, ProcessIncarnation.New(_environment.Random))
        {
            Rack = _options.Rack,
            Listeners = listeners.Advertised,
        };
        StartupRecovery recovery = _recovery = new(_options, directory, storage, _environment);
        await using var survivor = new SurvivorService(_options, directory, storage.Resources, _environment)
        {
            FindLog = id => _replicas?.FindLog(id),
            Obstacle = () => ClusterObstacle,
        };
        await using var peers = new NodePeers(identity, recovery.Cluster, _options, _environment, Security.PeerKeys);
        var clock = new ClockSync(_clock, peers.Mesh, _options, metrics.ObserveClock(health, _logger));
        metrics.ObservePeerPort(peers, health, _logger);
        survivor.Serve(peers, recovery, Fail);
        peers.Mesh.ObserveClusters((own, peer) =>
        {
            if (!recovery.IsFrozenFor(peer))
                fence.Observe(own, peer);
        });
        health.AddOwn("duplicate_broker", Severity.Warning, () => peers.Mesh.Duplicates);
        using var stateFiles = new DiskReads(_environment.Scheduler, 1, "history");
        RollbackGuard rollbacks = _rollbacks = new(directory.Root, peers.Mesh, stateFiles, health, _environment, Fail)
        {
            ConnectTimeout = _options.PeerConnectTimeout,
        };
        (ImageCopy copy, ClusterId cluster) = (ReadCopy(), directory.Cluster);
        FeatureFloor floor = _floor =
            new(StoredLevel.Of(directory.Root, copy.Stored, _environment), peers.Mesh, _environment.Time, _logger);
        HostAndPort bound = peers.Start(_options.PeerBind);
        identity = identity with { Peer = NodeListeners.WithPort(_options.PeerAdvertised, bound) };

        copy = await UnlessFailedAsync(
            async token =>
            {
                await recovery.RunAsync(peers, survivor, extensions.Find<IRecoveryDownloads>(), token);
                return directory.Cluster == cluster ? copy : ReadCopy();
            },
            stop);
        if (copy.Stored is { } stored)
            peers.Follow(stored);
        await rollbacks.MeetPeersAsync(() => peers.HasMetadataLeaderAsync(stop), stop);
        (_metadataChannel, _topology) = (peers.Channel, peers.Mesh.Topology);
        NodeLog.JoiningMetadata(_logger, _options.Id);
        ClusterId awaited = (_remembered = new RememberedCluster(directory, _environment, _logger)).Awaited;
        BrokerId[] voters = await UnlessFailedAsync(
            token => QuorumSetup.FindVotersAsync(_options, directory, awaited, peers, _environment, token), stop);
        QuorumOptions quorum =
            QuorumSetup.For(_options, voters, directory, storage.RootReserve) with
            {
                Cluster = awaited.IsEmpty ? directory.Cluster : awaited,
                DiskActivity = Disk.Activity,
                Ticks = _clock.Ticks,
            };

        // The wait for the other voters never ends if the site is lost, and a failover must interrupt it.
        IMetadataLog log = await UnlessFailedAsync(
            async token => await _environment.OpenMetadataLog(quorum, peers.Channel, Fail, token), stop);
        try
        {
            await ServeAsync(
                new NodeParts(identity, directory, storage, peers, listeners, log, metrics, health, clock)
                {
                    Extensions = extensions,
                    Failures = _failures,
                    Rollbacks = rollbacks,
                    Survivor = survivor,
                    Copy = copy,
                    Floor = floor,
                    StateFiles = stateFiles,
                },
                stop);
        }
        finally
        {
            if (log is IAsyncDisposable disposable)
                await disposable.DisposeAsync();
        }

        ImageCopy ReadCopy() => new(_environment.Files, directory, stateFiles, _environment.Time, _logger, Fail)
        {
            MaxStaleness = _options.MaxMetadataStaleness,
        };
    }

    private async Task ServeAsync(NodeParts parts, CancellationToken stop)
    {
        NodeReplicas? replicas = null;
        var control = new NodeControl(parts, _options, _environment, () => replicas?.Partitions, Disk);
        var admission = new NodeAdmission(parts, control, _options, _environment.Time, _logger);
        control.Watch.Changed += () => parts.Peers.Follow(parts.Copy.NewerOf(control.Watch.Image));
        control.Watch.Changed += () => parts.Rollbacks.ObserveLeader(parts.Log.Leadership.Leader);

        // First, because the reconciler relies on the copy to have every image that the watch has.
        parts.Log.Subscribe(parts.Copy);
        control.Watch.Begin();
        _control = control;
        control.Watch.TopicLeaving += _loggers.Names.Remember;
        control.Watch.Changed += Security.Sessions.Review;

        using var work = new NodeWork();
        MonitorHeap(parts, control, work);
        work.Add(control.Liveness.RunAsync);
        work.Add(control.Images.RunAsync);
        work.Add(stopping => parts.Floor.RunAsync(control.Decisions, control.Watch, stopping));
        await JoinClusterAsync(parts, control, admission, work, stop);
        await using (replicas = new NodeReplicas(parts, control, _options, _environment, Fail))
        {
            _replicas = replicas;
            NodeDisk.Join(Disk, parts, replicas, _environment, Fail);
            NodeDisk.MonitorSpeed(Disk, parts, replicas, control.LiveOptions, _environment, work);
            work.Add(control.LeadAsync);
            work.Add(control.RebuildAsync);
            control.StartBalancer(work);
            work.Add(control.Lifecycle.RunAsync);
            work.Add(control.Links.RunAsync);
            using var starting = CancellationTokenSource.CreateLinkedTokenSource(stop);
            Task serving = UntilReadyAsync(parts, control, admission, replicas, work, starting.Token);
            Exception? failure = await work.UntilAsync(serving, _fatal.Task, stop);

            // A cancelled startup may still be starting components on another thread, which the shutdown would miss.
            if (failure is null && !serving.IsCompleted)
                await Waiting.FirstAsync(serving, _fatal.Task);
            _isReady = false;
            failure ??= await UntilAsync(LeaveAsync(parts, control, replicas, work));
            if (failure is not null)
            {
                Fail(failure);
                replicas.Abandon();
                starting.Cancel();
                ExceptionDispatchInfo.Throw(failure);
            }
        }
    }

    /// <summary>
    /// Returns null when the task completes, or the fatal error if one comes first. A broker must not continue after a
    /// disk failure: it would vote and lead based on data that it has lost.
    /// </summary>
    private async Task<Exception?> UntilAsync(Task done)
    {
        if (await Waiting.FirstAsync(done, _fatal.Task) == _fatal.Task)
            return await _fatal.Task;
        await done;
        return null;
    }

    /// <summary>Cancels a step of the startup at a fatal error, and then throws that.</summary>
    private async Task<T> UnlessFailedAsync<T>(Func<CancellationToken, Task<T>> step, CancellationToken stop)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task<T> running = step(ending.Token);
        if (await Waiting.FirstAsync(running, _fatal.Task) != running)
            ending.Cancel();
        await Waiting.FirstAsync(running);
        if (running.IsCanceled && _fatal.Task.IsCompleted)
            ExceptionDispatchInfo.Throw(await _fatal.Task);
        return await running;
    }

    private void MonitorHeap(NodeParts parts, NodeControl control, NodeWork work)
    {
        var monitor = new HeapMonitor(HeapPressure.OfProcess, control.Budgets.Stored, _environment.Time, _logger);
        monitor.Register(parts.Metrics.Meter, parts.Health);
        if (HeapPressure.OfProcess.Limit > 0)
            work.Add(monitor.RunAsync);
    }

    private async Task JoinClusterAsync(
        NodeParts parts, NodeControl control, NodeAdmission admission, NodeWork work, CancellationToken stop)
    {
        await StepAsync(control.Watch.UntilAsync(image => !image.ClusterId.IsEmpty, Timeout.InfiniteTimeSpan, stop));
        ClusterId cluster = control.Watch.Image.ClusterId;
        parts.Directory.JoinCluster(cluster);
        _remembered!.Record(cluster);
        parts.Peers.Mesh.SetClusterId(cluster);
        NodeLog.Joined(_logger, _options.Id, cluster);
        await StepAsync(admission.WaitForFloorAsync(() => MetadataObstacle, stop));

        // Without the quorum, the logs open in a format that the level of the metadata does not show.
        if (control.Watch.Image.Level < FeatureLevel.Floor)
            parts.Directory.SetAheadOfMetadata(true);

        async Task StepAsync(Task step)
        {
            if (await Waiting.FirstAsync(step, _fatal.Task, work.Ended) is Task<Exception> failure)
                ExceptionDispatchInfo.Throw(await failure);
            await step;
        }
    }

    private async Task UntilReadyAsync(
        NodeParts parts, NodeControl control, NodeAdmission admission, NodeReplicas replicas, NodeWork work,
        CancellationToken stop)
    {
        bool isCurrent = await admission.WaitAsync(() => MetadataObstacle, stop);
        RetiredConfigs.Check(control.Watch.Image, _logger);
        await parts.Rollbacks.BeginAsync(
            () => control.Watch.Image, () => replicas.Host.WrittenBytes + control.ReservedIds.TakenBlocks,
            control.Lifecycle.Registered.IsCompleted, stop);
        work.Add(parts.Rollbacks.RunAsync);
        work.Add(parts.Copy.RunAsync);
        if (parts.Directory.IsAheadOfMetadata)
            work.Add(admission.ClearAheadMarkAsync);
        work.Add(control.ReservedIds.RunAsync);
        await parts.Clock.StartAsync(parts.Log, isCurrent ? null : parts.Copy.StoredAt, work, stop);
        Task rejoined = QuorumMembership.RestoreAsync(parts.Log, control.Lifecycle.Registered, work, _environment.Time);
        await parts.Survivor.ReserveLogsAsync(stop);
        parts.Extensions.Attach(new NodeHosts(parts, control, replicas, work).ForStorage());
        work.Add(control.Announcer.RunAsync);
        work.Add(replicas.Discards.RunAsync);
        work.Add(replicas.Reconciler.RunAsync);
        work.Add(replicas.Retention.RunAsync);
        work.Add(replicas.Queues.Cleaner.RunAsync);
        work.Add(replicas.Moves.RunAsync);
        work.Add(replicas.Resolver.RunAsync);
        work.Add(stopping => replicas.Leaders.RunAsync(() => Disk.Latency, stopping));
        var recoveryFiles = new RecoveryFiles(_environment.Files, parts.Directory.Root);
        work.Add(new VoterRestoration(recoveryFiles, parts.Log, _environment.Time).RunAsync);
        await replicas.Reconciler.Settled.OrCancelledAsync(stop);
        if (_options.Site.Name is not null)
            await parts.Extensions.Find<ISiteMember>()!.WaitUntilConfirmedAsync(stop);
        Readiness = new NodeReadiness(
            parts.Health, Disk, control, replicas.Host, replicas.Reconciler.Quarantine, rejoined, _environment.Time);
        work.Add(Readiness.RunAsync);
        ServeClients(parts, control, replicas, work);
        control.Liveness.IsServing = true;
        await rejoined.WithinAsync(QuorumMembership.ServeTimeout, _environment.Time, stop);
        await replicas.UntilLedAreReadyAsync(stop);
        (_isReady, _hasBeenReady) = (true, true);
        _ready.TrySetResult();
        NodeLog.Ready(_logger, _options.Id, replicas.Partitions.Ids().Count);
    }

    private void ServeClients(NodeParts parts, NodeControl control, NodeReplicas replicas, NodeWork work)
    {
        ILogger logger = _environment.Loggers.CreateLogger("Broker.Handlers");
        var services = new NodeServices
        {
            LiveOptions = control.LiveOptions,
            Cluster = control.View,
            Controller = control.Client,
            Route = control.Route,
            CheckNextStart = _nextStart.CheckAsync,
            Passwords = Security.Authenticator.Passwords,
            Elections = replicas.Elections,
            Voters = parts.Log as IMetadataVoters,
            Partitions = replicas.Partitions,
            DiskSpace = () => new(parts.Storage.Usage.LogCapacity, parts.Storage.Resources.Reserve.RoomForRecords),
            Health = parts.Health,
            Links = () => control.Links.Links,
            SchemaRegistryUrl = SchemaRegistryUrl,
            Groups = replicas.Groups,
            Deletions = replicas.Discards.Gate.Log,
            ShareReplicas = replicas.Queues.Replicas,
            ShareStates = replicas.Queues.States,
            Transactions = replicas.Transactions,
            Deadlines = parts.Listeners.Deadlines,
            Ids = new RandomIds(new Random(_environment.Random.Next())),
            Loggers = _loggers.Inner,
        };
        ApiDispatcher handlers = HandlerTable.Create(
            services, _shutdown, parts.Peers.Mesh, _environment.NewMeter("Broker.Server"), Clients);
        services.ShareRegistrar.Serve(parts.Peers.Mesh);
        new ForwardedRequests(handlers, logger).Serve(parts.Peers.Mesh);
        parts.Metrics.ObserveReplicas(control, replicas);
        Reports = parts.Metrics.ServeReports(parts, control, replicas.Partitions);
        parts.Metrics.ObserveClients(parts, services, handlers);
        parts.Listeners.Serve(
            handlers, () => control.LiveOptions.At(control.Watch.Image), Security, Clients, work,
            _shutdown.Options.RequestTimeout);
        var tunnels = new ClientTunnels(parts.Peers.Mesh, control.View, parts.Listeners.Clients!);
        work.Add(Clients.Guard(stopping => tunnels.RunAsync(_shutdown.Options.RequestTimeout, stopping)));
        Router router = NodeRouting.Start(services, parts.Peers.Mesh, tunnels, replicas.Queues, work);
        ConsumerRegistry consumers = NodeRouting.StartConsumers(services, parts.Peers.Mesh);
        NodeSweeps.Start(services, router, consumers);
        NodeAccess.Start(services, control.Watch, router, work);
        AdminTable.AddDiagnostics(services, _failures.Reports, _snapshots);
        var deletions = AdminTable.AddProtections(services, control, router, consumers, replicas.Queues.Readers);
        ResourceAdmins resources = NodeAdmin.Create(services, router, consumers, parts.Peers.Mesh, replicas);
        TopologyService topology =
            AdminTable.Start(services, control, router, consumers, deletions, parts, Reports, work);
        Lazy<MessageFlow> flow =
            NodeFlow.Prepare(services, parts, replicas.Queues, router, consumers, topology, _environment);
        AdminTable.AddMessages(services, router, resources.Queues, parts.Peers.Mesh, replicas.Queues, flow);
        var activity = NodeLag.Start(
            services, parts, control, replicas, router, _environment.SamplesLag ? work.Add : _ => { });
        AdminTable.Open(services, topology, flow, consumers);
        (Services, Timeouts) = (services, new(services, replicas, consumers.Stalls));
        Host = new NodeHosts(parts, control, replicas, work)
            .ForClients(services, router, consumers, tunnels, Reports, topology, flow, resources, activity);
        parts.Extensions.Start(Host);
    }

    // First transfers the leadership of active partitions and, once producers have moved, that of the idle ones. Then
    // leaves the metadata quorum. The caller closes the logs last.
    private async Task LeaveAsync(NodeParts parts, NodeControl control, NodeReplicas replicas, NodeWork work)
    {
        NodeLog.Stopping(_logger, _options.Id);
        await parts.Extensions.StopAsync();
        _shutdown.Begin();
        await replicas.DrainAwakeAsync(_shutdown.Options.TransferTimeout);
        _shutdown.CompleteTransfer();
        await _shutdown.UntilProducersLeftAsync();
        await replicas.DrainAsync(_shutdown.Options.DrainTimeout);
        await Waiting.AllAsync([parts.Rollbacks.EndAsync(), parts.Copy.EndAsync(), LeaveClusterAsync(parts, control)]);
        await work.StopAsync();
        NodeLog.Stopped(_logger, _options.Id);
    }

    // A failing disk makes many components fail. Only the first error is kept.
    private void Fail(Exception failure)
    {
        if (!_fatal.Task.IsCompleted)
            _failures.Fatal(failure);
        _fatal.TrySetResult(failure);
    }

    // If all other voters are down, or stop during this wait, as when a whole cluster is stopped, no voter can record
    // the shutdown or take over the leadership. The broker then does not wait.
    private async Task LeaveClusterAsync(NodeParts parts, NodeControl control)
    {
        IEnumerable<BrokerId> voters = (parts.Log as IMetadataVoters)?.Voters
            ?? _options.MetadataVoters.Select(voter => voter.Id);
        BrokerId[] others = [.. voters.Where(id => id != _options.Id)];
        bool IsFollowed() => others.Any(voter => parts.Peers.Mesh.SessionWith(voter) is not null);
        if (others.Length > 0 && !IsFollowed())
        {
            NodeLog.LeftAlone(_logger);
            return;
        }

        using var limit = new CancellationTokenSource(_shutdown.Options.ResignTimeout, _environment.Time);
        var alone = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        void Look()
        {
            if (others.Length > 0 && !IsFollowed())
                alone.TrySetResult();
        }

        parts.Peers.Sessions.SessionEnded += Look;
        Look();
        Task leaving = SayGoodByeAsync(parts, control, others.Length > 0, limit.Token);
        bool isAlone = await Waiting.FirstAsync(leaving, alone.Task) == alone.Task;
        parts.Peers.Sessions.SessionEnded -= Look;
        if (isAlone)
            limit.Cancel();
        try
        {
            await leaving;
        }
        catch (OperationCanceledException) when (isAlone)
        {
            NodeLog.LeftAlone(_logger);
        }
        catch (OperationCanceledException)
        {
            NodeLog.NotResigned(_logger);
        }
    }

    private async Task SayGoodByeAsync(
        NodeParts parts, NodeControl control, bool isFollowed, CancellationToken cancellation)
    {
        await control.Lifecycle.LeaveAsync(cancellation);
        await parts.Log.ResignAsync(cancellation);
        if (isFollowed)
            await control.Watch.UntilLedByAnotherAsync(_options.Id, _shutdown.Options.ResignTimeout, cancellation);
    }
}
