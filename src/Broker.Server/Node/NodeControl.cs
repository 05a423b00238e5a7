using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Budgets;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Controller.Balancing;
using Broker.Server.Controller.Copies;
using Broker.Server.Controller.Liveness;
using Broker.Server.Controller.Membership;
using Broker.Server.Controller.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Monitoring.Teams;
using Broker.Server.Partitions;
using Broker.Server.Queues.DeadLetters;
using Broker.Server.Reconciliation;
using Broker.Server.Security;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

/// <summary>Composes this broker's components of the <c>Controller</c> namespace.</summary>
internal sealed class NodeControl
{
    /// <summary>Short, so that a status request is served even if a broker hangs.</summary>
    private static readonly TimeSpan SurveyTimeout = TimeSpan.FromSeconds(2);

    private readonly ControllerService _service;
    private readonly ReplicaRebuilder _rebuilder;
    private readonly Balancer _balancer;
    private readonly Drainer _drainer;
    private readonly PolicyEnforcer _policies;
    private readonly VoterRepair? _voterRepair;

    public NodeControl(
        NodeParts parts,
        BrokerOptions options,
        BrokerEnvironment environment,
        Func<HostedPartitions?> hosted,
        DiskMonitor disk)
    {
        (NodeIdentity identity, IMetadataLog log, NodePeers peers) = (parts.Identity, parts.Log, parts.Peers);
        ControllerTimings timings = ControllerTimings.Default with { Session = options.Raft.BrokerSession };
        TimeProvider time = environment.Time;
        ILogger logger = environment.Loggers.CreateLogger("Broker.Controller");
        peers.Mesh.ClusterLevel = () => log.Image.Level;
        LiveOptions = new LiveOptions(options);
        var sight = new BrokerProbe(
            peers.Mesh, identity.Broker, identity.Process, () => DiskOf(parts, hosted()), timings.Call);
        Watch = new MetadataWatch(log, time);
        Elections = new MetadataElections(time);
        Watch.Changed += () => Elections.Observe(log.Leadership);
        AuditLog audit = new(environment.Loggers.CreateLogger(AuditLog.Category));
        Authorizer authorizer = new(options.Authorization, () => log.Image.Access.Acls, audit, time)
        {
            Image = () => log.Image,
            Agreed = LiveOptions.Access,
        };
        Reviews = new(
            LiveOptions.DefaultsOf,
            (image, queue, topic) => DeadLetterOwner.MayProtect(queue, topic, image, authorizer))
        {
            MayApply = new TopologyAccess(authorizer).MayApply,
        };
        DecisionQueue decisions = Decisions =
            new DecisionQueue(identity.Broker, log, (image, records) => MetadataReview.Refuse(image, records, Reviews))
            {
                Keeper = new(LiveOptions),
            };
        Budgets = new StateBudgets(options.Resources.HeapBytes, options.BudgetBytes);
        Watch.Changed += () => Budgets.Configure(LiveOptions.At(Watch.Image).BudgetBytes);
        Watch.Changed += () => Budgets.Attribute(Watch.Image.Access);
        Func<ClusterImage, BalancerOptions> balancing = image => LiveOptions.At(image).Balancer;
        var disks = new DiskLevels(image => balancing(image).DiskThresholdPercent);
        if (log is IMetadataVoters voters)
            _voterRepair = new VoterRepair(decisions, log, voters, disks, balancing, time, logger);
        Probe = sight.Within(SurveyTimeout);
        _balancer = new Balancer(decisions, log, Probe, disks, _voterRepair, balancing, time, logger);
        _drainer = new Drainer(decisions, log, Probe, balancing, time, logger);
        parts.Health.Add("drain_stuck", Severity.Warning, _drainer.DescribeStuck, (image, _) =>
            [.. Affected.Brokers(_drainer.StuckBrokers), .. Affected.Partitions(image, _drainer.Remaining(image))]);
        Func<IReadOnlyCollection<BrokerId>> voterIds =
            () => (log as IMetadataVoters)?.Voters ?? [.. options.MetadataVoters.Select(voter => voter.Id)];
        Func<ClusterImage, TopicDefaults> defaults = image => LiveOptions.At(image).TopicDefaultsFor(voterIds());
        _service = new ControllerService(decisions, log, defaults, sight, timings, time, logger, new(Budgets))
        {
            Disks = disks,
            Balancer = _balancer,
            MayApply = Reviews.MayApply,
            IsLeftOut = () => Liveness!.SeemsLeftOut,
            FindFrozen = peers.FindFrozenAsync,
        };
        var growth = new ReplicaGrowth(decisions, log, Probe, LiveOptions.At, () => voterIds().Count, time, logger);
        _rebuilder = new ReplicaRebuilder(decisions, log, sight, () => LiveOptions.At(log.Image).Rebuilds, time, logger)
        {
            Growth = growth,
        };
        _policies = new PolicyEnforcer(
            decisions, log, Reviews, policy => $"{TopologyAccess.AuthorOf(policy).Principal}", time, logger);
        _policies.Register(parts.Health);
        Watch.Changed += _policies.Changed;
        Route = new ControllerRoute(identity.Broker, Watch, _service, peers.Mesh, timings, time, logger);
        var allocation = new AllocateProducerIds(identity.Broker, identity.Process);
        ReservedIds = new ProducerIdReserve(parts.Copy, Route, Watch, allocation, time)
        {
            MayBeRolledBack = () => parts.Rollbacks.IsAlone,
        };
        ProducerIdBlock producerIds = new(Route, Watch, () => allocation, timings.Failover) { Reserve = ReservedIds };
        var lease = new ImageLease(identity.Broker, Watch, peers.Mesh, time);
        Watch.Changed += lease.Observe;
        peers.Mesh.Serve(ImageLease.Call, (_, index, token) => lease.RespondAsync(index, token));
        Client = new ControllerClient(Route, Watch, producerIds, timings, time) { Lease = lease };
        Settling = new LeaderSettling(identity.Broker, peers.HasSession, peers.SignOfLifeAsync, time);
        Watch.Changed += Settling.Changed;
        peers.Sessions.SessionEnded += Settling.Lost;
        Liveness = new LivenessMonitor(
            peers.Mesh, peers.Sessions, peers.Statuses, Watch,
            () => (log as IMetadataVoters)?.Voters ?? options.MetadataVoters.Select(voter => voter.Id),
            () => disk.State == DiskState.Hung, timings.Session, time);
        Images = new ImageExchange(peers.Mesh, peers.Statuses, Liveness, log, Watch, parts.Copy, time);
        peers.Mesh.Serve(ImageExchange.Call, (_, _, token) => Images.RespondAsync(token));
        View = new ClusterView(
            identity.Broker, Watch, Liveness, Settling, id => hosted()?.Find(id)?.Leader, disk.IsAvoided);
        lease.IsAlive = View.IsAlive;
        lease.HasExited = peer => Liveness.Of(peer).Contact <= PeerContact.Exited;
        Links = new LinkMonitor(peers.Mesh.Topology, View, Liveness, options, time, logger);
        Links.Register(parts.Health, parts.Metrics.Meter);
        Announcer = new LeadershipAnnouncer(
            peers.Mesh, Watch, View.FormerLeaders, View.UnreportedLeaders, id => hosted()?.Find(id)?.Leader, time);
        Watch.LeaderTold += (partition, _) => Announcer.Changed(partition);
        Reporter = new LeadershipReporter(id => ReportOf(hosted()?.Find(id))) { Led = () => hosted()?.Led() ?? [] };
        Watch.LeaderTold += (partition, leader) => Reporter.Told(partition, leader == identity.Broker);
        Lifecycle = new BrokerLifecycle(
            () => identity.Wish(Watch.Image.ClusterId), Route, Watch, Reporter, timings, time, logger)
        {
            DiskPercent = () =>
                parts.Storage.Resources.Reserve.IsShort ? 100 : (int)(100 * parts.Storage.Usage.Fullest.Used),
            IsImpaired = () => Liveness.IsImpaired,
            Acknowledged = () =>
            {
                Liveness.MetadataLeaderResponded();
                parts.Copy.Confirm(time.GetUtcNow().ToUnixTimeMilliseconds());
            },
            Lease = lease,
            Settings = LiveOptions.Access.Reported,
        };
        Teams = new TeamUsage(View, identity.Process, id => hosted()?.Find(id), peers.Mesh, time);
        new UnreplicatedTopics(View, LiveOptions, growth).Register(parts.Health);
        var returned = new ReturnedBroker(identity.Broker, identity.Incarnation, identity.Process, time, logger);
        returned.Register(parts.Health, Watch, parts.Copy.Stored);
        var differences = new SettingDifferences(
            View, LiveOptions, () => (log as IMetadataVoters)?.Voters.Count ?? options.MetadataVoters.Count);
        differences.Register(parts.Health);
        new AccessMonitor(View).Register(parts.Health);
        BalancerMonitor.Register(_balancer, BlockedMoves, View, parts.Metrics.Meter, parts.Health);
        peers.Mesh.Serve(ControllerRoute.Call, async (_, request, token) => await _service.HandleAsync(request, token));
        sight.Serve();
        peers.Sessions.ProcessEnded += _service.PeerGone;
        peers.Sessions.ProcessEnded += (broker, _) => parts.Log.PeerGone(broker);
    }

    public LiveOptions LiveOptions { get; }

    public ReviewContext Reviews { get; }

    public DecisionQueue Decisions { get; }

    public StateBudgets Budgets { get; }

    /// <summary><see cref="NodeReplicas"/> starts and stops it.</summary>
    public TeamUsage Teams { get; }

    public BlockedMoves BlockedMoves { get; } = new();

    public IBrokerProbe Probe { get; }

    public MetadataWatch Watch { get; }

    public MetadataElections Elections { get; }

    public ControllerRoute Route { get; }

    public ControllerClient Client { get; }

    public ClusterView View { get; }

    public LivenessMonitor Liveness { get; }

    public ImageExchange Images { get; }

    public ProducerIdReserve ReservedIds { get; }

    public LinkMonitor Links { get; }

    public LeaderSettling Settling { get; }

    public LeadershipReporter Reporter { get; }

    public LeadershipAnnouncer Announcer { get; }

    public BrokerLifecycle Lifecycle { get; }

    /// <summary>Called when the role, leader or ISR of this broker's replica of a partition has changed.</summary>
    public void StatusChanged(PartitionId partition)
    {
        Reporter.Changed(partition);
        Announcer.Changed(partition);
        Settling.Changed();
    }

    /// <summary>The report for the metadata leader; null if this broker does not lead the partition.</summary>
    public LeadershipReport? ReportOf(Partition? partition) =>
        partition is { Status: { IsLeader: true } status }
            ? new LeadershipReport(partition.Id.Topic, partition.Id.Index, status.Term, View.Self, status.InSync)
            : null;

    /// <summary>Runs the metadata leader's controller. It is idle while another broker leads.</summary>
    public Task LeadAsync(CancellationToken cancellation) => _service.RunAsync(cancellation);

    /// <summary>Rebuilds the replicas of lost brokers. It is idle while another broker leads.</summary>
    public Task RebuildAsync(CancellationToken cancellation) => _rebuilder.RunAsync(cancellation);

    public void StartBalancer(NodeWork work)
    {
        work.Add(_balancer.RunAsync);
        work.Add(_drainer.RunAsync);
        work.Add(_policies.RunAsync);
        if (_voterRepair is not null)
            work.Add(_voterRepair.RunAsync);
    }

    private RoomReport DiskOf(NodeParts parts, HostedPartitions? hosted)
    {
        IReadOnlyList<Partition> partitions = hosted?.All() ?? [];
        return new RoomReport(
            parts.Storage.Resources.Reserve.RoomForRecords,
            partitions.ToDictionary(partition => partition.Id, partition => partition.SizeInBytes))
        {
            Capacity = parts.Storage.Usage.LogCapacity,
            Traffic = partitions.ToDictionary(partition => partition.Id, partition => partition.ClientBytes),
            BlockedMoves = BlockedMoves.Partitions,
        };
    }
}
