using Broker.Metadata;
using Broker.Model;
using Broker.Raft;
using Broker.Replication;
using Broker.Server.Compaction;
using Broker.Server.Configuration;
using Broker.Server.Controller;
using Broker.Server.Controller.Liveness;
using Broker.Server.Discarding;
using Broker.Server.Elections;
using Broker.Server.Groups;
using Broker.Server.Monitoring;
using Broker.Server.Monitoring.Teams;
using Broker.Server.Partitions;
using Broker.Server.Partitions.Reading;
using Broker.Server.Reconciliation;
using Broker.Server.Security;
using Broker.Server.Timing;
using Broker.Server.Transactions;
using Broker.Server.Transactions.Ending;
using Broker.Server.Transactions.Resolving;
using Broker.Server.Transactions.Verifying;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

/// <summary>
/// Composes a broker's replicas: the replica host, the partitions and coordinators on top of it, and the background
/// tasks that maintain them.
/// </summary>
internal sealed class NodeReplicas : IAsyncDisposable
{
    private static readonly TimeSpan ReadyPoll = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan HandOverPoll = TimeSpan.FromMilliseconds(2);

    private readonly ReplicaHost _host;
    private readonly DiskReads _diskReads;
    private readonly DiskReads _decompression;
    private readonly TimeProvider _time;
    private readonly BudgetMonitor _budgets;
    private readonly TeamUsage _teams;
    private readonly NodeFailures _failures;
    private volatile bool _abandoned;

    public NodeReplicas(
        NodeParts parts,
        NodeControl control,
        BrokerOptions options,
        BrokerEnvironment environment,
        Action<Exception> fatal)
    {
        _time = environment.Time;
        _failures = parts.Failures;
        _diskReads = new DiskReads(environment.Scheduler, options.Threads.Read);
        _decompression = new DiskReads(environment.Scheduler, options.Threads.Decompression, "decompress");
        _host = NewHost(parts, options, environment, fatal);
        ILogger logger = environment.Loggers.CreateLogger("Broker.Partitions");
        Discards = new NodeDiscards(parts, control, id => Partitions!.Find(id), environment);
        Partitions = new HostedPartitions(NewPartitionResources(parts, control, options), control.StatusChanged);
        Groups = new GroupCoordinators(control.View, new GroupResources
        {
            Offsets = options.Offsets,
            Groups = options.Groups,
            Budgets = control.Budgets,
            Image = () => control.View.Image,
            Deadlines = parts.Listeners.Deadlines,
            NewId = new MemberIds(parts.Identity.Process).Next,
            Logger = environment.Loggers.CreateLogger("Broker.Groups"),
        });
        Transactions = NewTransactions(parts, control, options, environment);
        Resolver = new TransactionResolver(
            control.View, parts.Peers.Mesh, Partitions, Transactions, _diskReads, _time, logger);
        parts.Peers.Mesh.Serve(TransactionResolver.Call, (_, request, _) => new(Resolver.RespondAsync(request)));
        Queues = new NodeQueues(
            parts, control, Discards.Gate, _host, Partitions, Groups, _diskReads, _decompression, options,
            environment.TypedProperties, environment.Loggers);
        Reconciler = new ReplicaReconciler(
            parts.Identity.Broker,
            control.Watch,
            new LocalReplicas(_host, parts.Storage, new CoordinatorMachines(Groups, Transactions, Queues), Quarantine),
            Partitions,
            image => control.LiveOptions.At(image).Topics.Configs,
            environment.Time,
            logger)
        {
            BeforeChanging = parts.Copy.RequireAsync,
        };
        _host.StatusChanged += replica =>
        {
            if (replica.Status.MustReopen)
                Reconciler.Reopen(replica.Id);
        };
        new QuarantineMonitor(Reconciler.Quarantine).Register(parts.Health, parts.Metrics.Meter);
        Moves = new ReassignmentKeeper(
            parts.Identity.Broker,
            _host,
            control.Watch,
            control.Route,
            options.Moves.ConcurrentPartitions,
            options.Raft,
            control.BlockedMoves,
            environment.Time,
            logger);
        DiscardGate gate = Discards.Gate;
        var expiry = new StateExpiry(
            gate, options, control.Budgets, Expire, Queues.Replicas.Expire, Transactions.Evict, _time);
        Retention = new RetentionKeeper(_host, Partitions, _diskReads, options.Topics, gate, expiry, _time, logger)
        {
            KeepFrom = id => Queues.Replicas.Find(id)?.RetainedFrom(),
        };
        RetentionKeeper.Register(
            parts.Health, () => control.LiveOptions.At(control.Watch.Image).Backup.RetentionExtension);
        _host.BeginCompacting(new CompactedLogs(Partitions, gate, _time));
        control.Watch.TopicGone += Groups.TopicGone;
        _budgets = new BudgetMonitor(control.Budgets, control.View, parts.Peers.Mesh, _time, logger);
        _budgets.Register(parts.Metrics.Meter, parts.Health);
        control.Watch.Changed += _budgets.MetadataChanged;
        _teams = control.Teams;
        control.Watch.Changed += _teams.MetadataChanged;
        _teams.MetadataChanged();
        new TeamMonitor(control.View, _teams).Register(parts.Metrics.Meter, parts.Health);
        PaceAs(control);
        CatchUpLimits.Register(parts.Health, _host);
        Leaders = new LeadershipMover(
            control.View.Self, _host, control.Watch, () => Rank(parts, control),
            id => control.ReportOf(Partitions.Find(id)), control.LiveOptions, _time, logger);
        _host.ChoosePartitionSuccessors = () => Rank(parts, control).TakeBest;
        Elections = NewElections(parts.Peers.Mesh, control);
        Health.StorageConditions.Register(parts.Health, _host, parts.Storage.Resources.Reserve);
        Health.RemoteStorageCondition.Register(parts.Health, options.RemoteStorage.IsEnabled, () => control.View.Image);
    }

    public ReplicaHost Host => _host;

    public NodeDiscards Discards { get; }

    public HostedPartitions Partitions { get; }

    public GroupCoordinators Groups { get; }

    public TransactionCoordinators Transactions { get; }

    public TransactionResolver Resolver { get; }

    public NodeQueues Queues { get; }

    public ReplicaReconciler Reconciler { get; }

    public RetentionKeeper Retention { get; }

    public ReassignmentKeeper Moves { get; }

    public LeadershipMover Leaders { get; }

    public PreferredElections Elections { get; }

    public int Filling => _host.Replicas.Count(
        replica => replica.Status is { IsLeader: true, Configuration: { Learners.IsEmpty: false } });

    public void AvoidLeaders(IReadOnlySet<BrokerId> brokers) => _host.AvoidLeaders(brokers);

    public void AbandonStalledReads() => _diskReads.AbandonStalled();

    public bool Counts(PartitionId id) => _host.Find(id) is { Status: { Abstains: false, MustReopen: false } };

    public PartitionLog? FindLog(PartitionId id) => _host.Find(id)?.Log;

    public bool IsLevel(PartitionId id) =>
        _host.Find(id) is { } replica && replica.CommitIndex == replica.Log.LastIndex;

    public bool ServesWithoutLeader(PartitionId id) => Partitions.Find(id) is { ServesWithoutLeader: true };

    /// <summary>Waits until no partition that this broker leads still has to commit an entry of its own term.</summary>
    public async Task UntilLedAreReadyAsync(CancellationToken cancellation)
    {
        while (_host.Replicas.Any(replica => replica.Status is { IsLeader: true, IsLeaderReady: false }))
            await Task.Delay(ReadyPoll, _time, cancellation);
    }

    /// <summary>Transfers all of this broker's leaderships, within the time limit.</summary>
    public async Task DrainAsync(TimeSpan limit)
    {
        using var expiry = new CancellationTokenSource(limit, _time);
        await _host.DrainAsync(expiry.Token);
    }

    /// <summary>
    /// Transfers the leadership of the active groups, and waits until this broker knows each one's new leader or the
    /// time limit expires.
    /// </summary>
    public async Task DrainAwakeAsync(TimeSpan limit)
    {
        using var expiry = new CancellationTokenSource(limit, _time);
        Replica[] awake = [.. _host.Replicas.Where(replica => replica.IsActive)];
        await _host.DrainAwakeAsync(expiry.Token);
        while (awake.Any(IsToBeLedElsewhere) && !expiry.IsCancellationRequested)
            await Task.Delay(HandOverPoll, _time);

        static bool IsToBeLedElsewhere(Replica replica) =>
            replica.Status is { Configuration.AllVoters.Length: > 1 } status
            && (status.IsLeader || status.Leader == BrokerId.None);
    }

    /// <summary>Call after a fatal failure, so that disposal writes and flushes nothing.</summary>
    public void Abandon() => _abandoned = true;

    public async ValueTask DisposeAsync()
    {
        _budgets.Dispose();
        _teams.Dispose();
        if (_abandoned)
            await _host.AbandonAsync();
        else
            await _host.DisposeAsync();
        Queues.Transient.Close();
        Queues.Replicas.Clear();
        Discards.Gate.Log.Flush();
        _diskReads.Dispose();
        _decompression.Dispose();
    }

    private void Quarantine(PartitionId id, Exception failure)
    {
        _failures.ReplicaFailed(id, failure, _diskReads);
        Reconciler.Quarantine.Add(id);
        Reconciler.Reopen(id);
    }

    private ReplicaHost NewHost(
        NodeParts parts, BrokerOptions options, BrokerEnvironment environment, Action<Exception> fatal) => new(
        OptionsOf(environment.Replicas, options) with { HasStartupPhase = true },
        new ReplicaHostEnvironment
        {
            Mesh = parts.Peers.Mesh,
            Scheduler = environment.Scheduler,
            Time = environment.Time,
            Random = new Random(environment.Random.Next()),
            Loggers = environment.Loggers,
            NewMeter = environment.NewMeter,
            Storage = parts.Storage.Resources,
            SharedJournal = parts.Storage.SharedJournal,
            DataRoot = parts.Storage.Root,
            Power = parts.Storage.Power,
            Fatal = fatal,
            ReplicaFailed = environment.QuarantinesFailedReplicas ? Quarantine : null,
            IsValidPayload = EntryPayloads.IsValid,
        });

    private PartitionResources NewPartitionResources(
        NodeParts parts, NodeControl control, BrokerOptions options) => new()
        {
            Proposals = new ProduceProposalPool(
                parts.Listeners.Deadlines,
                Math.Max(options.Requests.QueuedRequestBytes, HeapShare.Proposals.BytesOf(options.Resources))),
            DiskReads = _diskReads,
            Decompression = _decompression,
            Schemas = parts.Extensions.Validator,
            Limits = options.Resources,
            Budgets = control.Budgets,
            Image = () => control.View.Image,
            Deletions = Discards.Gate.Log,
            TeamBytes = control.Teams.Bytes,
            HasLostMajority = control.View.HasLostMajority,
            IsLastSurvivor = control.View.IsLastSurvivor,
            MayLag = control.View.MayLag,
            Verifier = NewVerifier(parts.Peers.Mesh, control.View),
            Resolve = (partition, transaction, marker) => Resolver.Add(partition, transaction, marker),
            Time = _time,
        };

    private void Expire(DiscardRules rules)
    {
        BrokerOptions options = rules.Options;
        string offsets = rules.WithExtension(rules.Explain(Settings.OffsetsRetention.Key));
        string ids = rules.Explain(Settings.TransactionalIdExpiration.Key);
        Groups.Expire(
            options.Offsets.Retention + options.Backup.RetentionExtension, options.Offsets.ExpiresUnsubscribed,
            (group, count) => rules.Log.Add($"group {AuditLog.Escape(group)}", DiscardReason.Offsets, count, offsets));
        Transactions.Expire(
            options.Transactions.IdExpiration,
            () => rules.Log.Add(InternalTopics.TransactionState, DiscardReason.TransactionalIds, 1, ids));
    }

    // The dependency is circular: partitions verify writes with coordinators, which write markers to partitions.
    private TransactionVerifier NewVerifier(PeerMesh mesh, ClusterView view)
    {
        var verifier = new TransactionVerifier(view, mesh, ask => Transactions.VerifyAsync(ask));
        verifier.Serve();
        return verifier;
    }

    private TransactionCoordinators NewTransactions(
        NodeParts parts, NodeControl control, BrokerOptions options, BrokerEnvironment environment)
    {
        var markers = new LocalMarkers(Partitions, control.View, environment.Time);
        parts.Peers.Mesh.Serve(MarkerWriter.Call, (_, requests, _) => new(markers.WriteAsync(requests)));
        return new TransactionCoordinators(control.View, new TransactionResources
        {
            Budgets = control.Budgets,
            WriteTimeout = options.Offsets.CommitTimeout,
            Deadlines = parts.Listeners.Deadlines,
            NextProducerId = control.Client.NextProducerIdAsync,
            IsRetired = producer => ProducerIdEra.IsRetired(control.View.Image, producer),
            Markers = new MarkerWriter(control.View, parts.Peers.Mesh, markers.WriteAsync, environment.Time),
            Logger = environment.Loggers.CreateLogger("Broker.Transactions"),
        });
    }

    // Applies the throttles now and after every change of the image. The image is read under the lock, so that an older
    // value cannot overwrite a newer one.
    private void PaceAs(NodeControl control)
    {
        var gate = new Lock();
        _host.Quota.LeaderRate = (id, broker) => ReplicationThrottles.OfLeader(control.Watch.Image, id, broker);
        _host.Quota.FollowerRate = (id, broker) => ReplicationThrottles.OfFollower(control.Watch.Image, id, broker);
        control.Watch.Changed += Pace;
        Pace();

        void Pace()
        {
            lock (gate)
            {
                BrokerOptions options = control.LiveOptions.At(control.Watch.Image);
                _host.IsCatchUpLimitHard = options.Moves.IsCatchUpLimitHard;
                _host.Pace(
                    catchUp: options.Moves.CatchUpBytesPerSecond,
                    scrub: options.Scrub.BytesPerSecond,
                    compaction: options.Compaction.BytesPerSecond);
            }
        }
    }

    private static LeaderRanking Rank(NodeParts parts, NodeControl control)
    {
        (ClusterImage image, BrokerId self) = (control.Watch.Image, control.View.Self);
        Dictionary<BrokerId, IReadOnlySet<BrokerId>> links = [];
        foreach (BrokerId broker in image.Brokers.Keys.Append(self))
        {
            if (parts.Peers.Mesh.Topology.TwoWayPeersOf(broker) is { } peers)
                links[broker] = peers;
        }

        return new LeaderRanking(
            image,
            self,
            image.Brokers.Keys.Where(broker => control.Liveness.Of(broker).State == PeerState.Serving).ToHashSet(),
            image.Brokers.Keys.Where(control.View.HasStalledDisk).ToHashSet(),
            links);
    }

    private PreferredElections NewElections(PeerMesh mesh, NodeControl control)
    {
        var stateLoss = new StateLossElections(control.View, _host.Find, mesh, _time);
        mesh.Serve(PreferredElections.Call, (_, requests, token) => new(Leaders.MoveAsync(requests, token)));
        mesh.Serve(StateLossElections.Call, (_, requests, token) => new(stateLoss.AcceptAsync(requests, token)));
        return new PreferredElections(control.View, control.Watch, Leaders, mesh, stateLoss, _time);
    }

    internal static ReplicaHostOptions OptionsOf(ReplicaHostOptions unset, BrokerOptions options) => unset with
    {
        OwnerLoops = options.Threads.GroupLoops > 0 ? options.Threads.GroupLoops : unset.OwnerLoops,
        DiskLoops = options.Threads.DiskLoops > 0 ? options.Threads.DiskLoops : unset.DiskLoops,
        Tick = options.Raft.Tick,
        SpareLinger = options.Raft.SpareLinger,
        PeerMemoryBytes = HeapShare.PeerEntries.Of(options.Resources, unset.PeerMemoryBytes),
        LagLimit = options.Raft.ReplicaLag,
        RebuildDelay = options.Rebuilds.Delay,
        CatchUpBytesPerSecond = options.Moves.CatchUpBytesPerSecond,
        ScrubInterval = options.Scrub.Interval,
        ScrubBytesPerSecond = options.Scrub.BytesPerSecond,
        BulkWriters = Math.Max(unset.BulkWriters, options.Threads.BulkWritersPerLoop),
        CompactionThreads = Math.Max(unset.CompactionThreads, options.Threads.Compaction),
        CompactionInterval = options.Compaction.Interval,
        CompactionBytesPerSecond = options.Compaction.BytesPerSecond,
        Raft = unset.Raft with
        {
            HeartbeatTicks = TicksOf(options.Raft.Heartbeat, options.Raft.Tick),
            ElectionTicks = TicksOf(options.Raft.ElectionMin, options.Raft.Tick),

            // With a single possible timeout, replicas could split the vote again and again.
            ElectionJitterTicks =
                Math.Max(2, TicksOf(options.Raft.ElectionMax - options.Raft.ElectionMin, options.Raft.Tick)),
        },
    };

    private static int TicksOf(TimeSpan span, TimeSpan tick) => Math.Max(1, (int)Math.Ceiling(span / tick));
}
