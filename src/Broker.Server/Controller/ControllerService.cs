using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Controller.Balancing;
using Broker.Server.Controller.Membership;
using Broker.Server.Controller.Messages;
using Broker.Server.Timing;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Controller;

/// <summary>
/// The controller on the metadata leader: handles the brokers' requests, tracks their liveness, and commits their
/// leadership reports in batches. Every broker has one, but it is active only on the metadata leader.
/// </summary>
internal sealed class ControllerService
{
    private readonly IMetadataLog _log;
    private readonly DecisionQueue _decisions;
    private readonly Func<ClusterImage, TopicDefaults> _defaults;
    private readonly MetadataBudget _budget;
    private readonly IBrokerProbe _sight;
    private readonly ControllerTimings _timings;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly ReportQueue _reports = new();
    private readonly Wake _due = new();
    private readonly Lock _gate = new();
    private readonly BrokerLiveness _liveness;
    private readonly RunningClock _clock;
    private long _term = -1;

    /// <param name="decisions">Shared with the other components of this broker that propose metadata changes.</param>
    /// <param name="defaults">Returns the effective topic defaults for an image.</param>
    public ControllerService(
        DecisionQueue decisions,
        IMetadataLog log,
        Func<ClusterImage, TopicDefaults> defaults,
        IBrokerProbe sight,
        ControllerTimings timings,
        TimeProvider time,
        ILogger logger,
        MetadataBudget? budget = null)
    {
        _log = log;
        _decisions = decisions;
        _defaults = defaults;
        _budget = budget ?? new MetadataBudget(new());
        _sight = sight;
        _timings = timings;
        _time = time;
        _logger = logger;
        _liveness = new BrokerLiveness(timings.Session);
        _clock = new RunningClock(time, timings.Session / 4);
    }

    public DiskLevels Disks { get; init; } = new(_ => 80);

    public Balancer? Balancer { get; init; }

    /// <inheritdoc cref="ReviewContext.MayApply"/>
    public PolicyFilter? MayApply { get; init; }

    /// <summary>Whether missing heartbeats are due to this broker's own links. It then fences no broker.</summary>
    public Func<bool> IsLeftOut { get; init; } = () => false;

    /// <summary>Returns those of the brokers that are still connected, but have stopped responding.</summary>
    public Func<IEnumerable<BrokerId>, Task<BrokerId[]>> FindFrozen { get; init; } =
        _ => Task.FromResult<BrokerId[]>([]);

    private TimeSpan Now => _clock.Read();

    public async Task<ControllerReply> HandleAsync(ControllerRequest request, CancellationToken cancellation)
    {
        if (!_decisions.Leads)
            return new ControllerReply(ControllerStatus.NotLeader);

        return request switch
        {
            RegisterBroker register => await RegisterAsync(register, cancellation),
            UnregisterBroker remove => await _decisions.DecideAsync(image => Unregister(image, remove), cancellation),
            BrokerHeartbeat heartbeat => Hear(heartbeat),
            AllocateProducerIds allocate => await AllocateAsync(allocate, cancellation),
            ReassignPartitions reassign => await _decisions.DecideAsync(
                image => ReassignmentDecisions.Reassign(image, reassign, _defaults(image)), cancellation),
            FinishReassignments finish => await _decisions.DecideAsync(
                image => Decision.Of(
                    ReassignmentPlanner.Finish(image, finish.Moves), new ControllerReply(ControllerStatus.Done)),
                cancellation),
            RaiseFeatureLevel raise => await _decisions.DecideAsync(image => Raise(image, raise), cancellation),
            AlterBrokerConfigs alter => await AlterAsync(alter.Wish, alter.ValidateOnly, cancellation),
            AlterAccess alter => await _decisions.DecideAsync(
                image => Decision.Of(
                    _budget.Admit(image, AccessRules.Change(image, alter.Change)), new(ControllerStatus.Done)),
                cancellation),
            StartDrain drain => await StartDrainAsync(drain.Broker, cancellation),
            DescribeBalancer describe when Balancer is not null => new ControllerReply(ControllerStatus.Done)
            {
                Balancer = await Balancer.DescribeAsync(describe.IsPreview, cancellation),
            },
            _ => await DecideAsync(request, cancellation),
        };
    }

    /// <summary>
    /// Reports that a peer's process has ended. It is fenced at the next tick, without a session timeout.
    /// </summary>
    public void PeerGone(BrokerId broker, ProcessIncarnation process)
    {
        lock (_gate)
            _liveness.Gone(broker, process);
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        using CancellationTokenRegistration stop = cancellation.Register(_due.Set);
        using ITimer timer = RunQueueContext.Start(() => SharedTick.Of(_time).CreateTimer(
            _ => WakeLeader(), null, _timings.Tick, _timings.Tick));
        while (true)
        {
            await _due.WaitAsync();
            cancellation.ThrowIfCancellationRequested();
            if (_decisions.Leads)
                await TickAsync(cancellation);
        }

        // Only a leader with something to commit needs a pool thread.
        void WakeLeader()
        {
            if (_decisions.Leads
                && (_log.Leadership.Term != Volatile.Read(ref _term) || _reports.HasAny || Judge(_log.Image).Count > 0))
            {
                _due.Set();
            }
        }
    }

    private static DecisionKind KindOf(ControllerRequest request) => request switch
    {
        CreateTopics or CreatePartitions or AlterTopicConfigs or AlterGroupConfigs => DecisionKind.Update,
        ChangeTopology => DecisionKind.Update,

        // Not BeginQueueDeletion: the index of its entry identifies the deletion.
        DeleteTopics or CommitQueueDeletion or EndQueueDeletion => DecisionKind.Deletion,
        AtomicChange change when change.Steps.Select(KindOf).Distinct().ToArray() is [var kind] => kind,
        _ => DecisionKind.Exclusive,
    };

    private static bool PlacesReplicas(ControllerRequest request) =>
        request is CreateTopics or CreatePartitions or BeginTopicRestore
        || (request is AtomicChange change && change.Steps.Any(PlacesReplicas));

    private async Task<ControllerReply> DecideAsync(ControllerRequest request, CancellationToken cancellation)
    {
        ClusterImage known = _log.Image;
        BrokerId[] frozen = PlacesReplicas(request) ? await FindFrozen(known.Brokers.Keys.Where(known.IsAlive)) : [];
        return await _decisions.DecideAsync(KindOf(request), image => Decide(image, request, frozen), cancellation);
    }

    private Decision Decide(ClusterImage image, ControllerRequest step, BrokerId[] frozen) =>
        step switch
        {
            CreateTopics create =>
                TopicDecisions.Create(image, create, _defaults(image), Avoided(image, frozen), _budget),
            DeleteTopics delete => TopicDecisions.Delete(image, delete),
            CreatePartitions grow =>
                TopicDecisions.Grow(image, grow, _defaults(image), Avoided(image, frozen), _budget),
            AlterTopicConfigs alter => TopicDecisions.Alter(image, alter, _defaults(image), _budget),
            AlterGroupConfigs alter => Alter(image, alter),
            BeginTopicRestore begin => TopicDecisions.BeginRestore(
                Decide(image, new CreateTopics([begin.Topic], ValidateOnly: false), frozen), begin),
            EndTopicRestore end => TopicDecisions.EndRestore(image, end),
            ChangeTopicCopy change => TopicDecisions.ChangeCopy(image, change),
            AtomicChange change => Decision.OfAll(image, change.Steps, (next, each) => Decide(next, each, frozen)),
            BeginQueueDeletion begin => QueueDecisions.Begin(image, begin),
            CommitQueueDeletion commit => QueueDecisions.Commit(image, commit),
            EndQueueDeletion end => QueueDecisions.End(image, end),
            RequireNoNewRestore check => TopicDecisions.CheckRestores(image, check),
            ChangeTopology change => Decision.Of(
                _budget.Admit(image, TopologyPlanner.Change(image, change.Decode(), MayApply)),
                new(ControllerStatus.Done)),
            ChangePolicies change => Decision.Of(
                _budget.Admit(image, PolicyPlanner.Change(image, change.Decode(), MayApply)),
                new(ControllerStatus.Done)),
            SetTeam set => Decision.Of(TeamPlanner.Set(image, set.Team), new(ControllerStatus.Done)),
            RemoveTeam remove => Decision.Of(TeamPlanner.Remove(image, remove.Prefix), new(ControllerStatus.Done)),
            RotatePassword rotate => Decision.Of(rotate.Plan(image), new(ControllerStatus.Done)),
            FinishRotation finish => Decision.Of(
                PasswordPlanner.FinishRotation(image, finish.User), new(ControllerStatus.Done)),
            SpendPassword spend => Decision.Of(
                PasswordPlanner.Spend(image, spend.Configured), new(ControllerStatus.Done)),
            ChangeProtection change => Decision.Of(
                ProtectedNames.Change(image, new(change.Name, change.IsPrefix, change.IsProtected)),
                new(ControllerStatus.Done)),
            _ => new Decision([], new ControllerReply(ControllerStatus.Refused)),
        };

    private async Task TickAsync(CancellationToken cancellation)
    {
        long term = _log.Leadership.Term;
        if (term != _term)
        {
            lock (_gate)
                _liveness.Restart(_log.Image, Now);
            Volatile.Write(ref _term, term);
        }

        IReadOnlyList<LeadershipReport> reports = _reports.TakeAll();
        if (reports.Count == 0 && Judge(_log.Image).Count == 0)
            return;

        IReadOnlyList<MetadataRecord> judged = [];
        ControllerReply reply = await _decisions.DecideAsync(
            DecisionKind.Update,
            image => new Decision(
                [.. LeadershipPlanner.Merge(image, reports).Records, .. judged = Judge(image)],
                new ControllerReply(ControllerStatus.Done)),
            cancellation);
        if (reply.Status != ControllerStatus.Done)
            return;
        foreach (BrokerFenced fenced in judged.OfType<BrokerFenced>())
            ControllerLog.Fenced(_logger, fenced.Broker);
    }

    // A killed broker loses its connection at once, but is fenced only at a later tick.
    private ImmutableSortedSet<BrokerId> Avoided(ClusterImage image, BrokerId[] frozen) =>
    [
        .. frozen,
        .. image.Brokers.Keys.Where(broker => _sight.Seen(broker) is null || image.IsInMaintenance(broker)),
        .. Disks.Avoided(image),
    ];

    private Task<DiskSurvey> SurveyDisksAsync(CancellationToken cancellation) =>
        _sight.AskDisksAsync(_log.Image.Brokers.Keys.Where(_log.Image.IsAlive), cancellation);

    private async Task<ControllerReply> StartDrainAsync(BrokerId broker, CancellationToken cancellation)
    {
        DiskSurvey disks = await SurveyDisksAsync(cancellation);
        return await _decisions.DecideAsync(
            image => Decision.Of(DrainPlanner.Start(image, broker, disks.Reports), new(ControllerStatus.Done)),
            cancellation);
    }

    private async Task<ControllerReply> AlterAsync(
        BrokerConfigWish wish, bool validateOnly, CancellationToken cancellation)
    {
        DiskSurvey disks = wish.IsDraining == true ? await SurveyDisksAsync(cancellation) : DiskSurvey.Nothing;
        return await _decisions.DecideAsync(
            image =>
            {
                Plan plan = BrokerConfigPlanner.Change(image, wish, disks.Reports);
                return Decision.Of(plan, new(ControllerStatus.Done)) with { IsValidation = validateOnly };
            },
            cancellation);
    }

    private Decision Alter(ClusterImage image, AlterGroupConfigs request)
    {
        GroupConfigSpec spec = request.Spec;
        Plan plan = _budget.Admit(image, GroupConfigPlanner.Change(image, spec));
        if (plan.Records is [GroupConfigsChanged change] && DeadLetterReferences.Check(image, change) is { } refusal)
            plan = refusal;
        plan = QueueOverrides.AddTo(plan, image, spec.Group, spec.Changes, spec.ReplacesAll);
        return Decision.Of(plan, new(ControllerStatus.Done)) with { IsValidation = request.ValidateOnly };
    }

    private IReadOnlyList<MetadataRecord> Judge(ClusterImage image)
    {
        lock (_gate)
        {
            IReadOnlyList<MetadataRecord> records = _liveness.Decide(image, Now);
            return IsLeftOut() ? Recoveries(image, records) : records;
        }
    }

    // A leader that is left out keeps leading unless the other voters form a majority. Heartbeats that are relayed to
    // it still show that a broker is alive, but it may hear too few brokers to judge the impaired ones.
    private MetadataRecord[] Recoveries(ClusterImage image, IReadOnlyList<MetadataRecord> records) =>
        [.. records.OfType<BrokerUnfenced>().Where(each => !_liveness.IsRunningImpaired(image, each.Broker, Now))];

    private bool IsRunningImpaired(ClusterImage image, BrokerId broker)
    {
        lock (_gate)
            return _liveness.IsRunningImpaired(image, broker, Now);
    }

    private async Task<ControllerReply> RegisterAsync(RegisterBroker request, CancellationToken cancellation)
    {
        BrokerRegistered details = request.Wish.Details;
        ControllerReply reply = await _decisions.DecideAsync(
            image => Decision.Of(Register(image, request), new ControllerReply(ControllerStatus.Done)), cancellation);
        if (reply.Status == ControllerStatus.Done)
        {
            lock (_gate)
                _liveness.Heard(details.Broker, details.Process, Now);
        }

        return reply;
    }

    // One entry, so that no image has a process with the settings of its predecessor.
    private Plan Register(ClusterImage image, RegisterBroker request)
    {
        BrokerId broker = request.Wish.Details.Broker;
        Plan plan = BrokerPlanner.Register(image, request.Wish, _sight.Seen(broker), IsRunningImpaired(image, broker));
        return plan.Refusal is null && StaticSettingsReported.IfChanged(image, broker, request.Settings) is { } settings
            ? Plan.Of([.. plan.Records, settings])
            : plan;
    }

    private ControllerReply Hear(BrokerHeartbeat heartbeat)
    {
        ClusterImage image = _log.Image;
        if (!image.Brokers.TryGetValue(heartbeat.Broker, out BrokerRegistration? known)
            || known.Process != heartbeat.Process)
            return new ControllerReply(ControllerStatus.RegisterFirst);

        lock (_gate)
        {
            if (heartbeat.Leaving)
                _liveness.Gone(heartbeat.Broker, heartbeat.Process);
            else
                _liveness.Heard(heartbeat.Broker, heartbeat.Process, Now, heartbeat.IsImpaired);
        }

        _reports.Add(heartbeat.Reports);
        if (heartbeat.Reports.Length is > 0 and <= LeadershipReporter.MaxUrgent)
            _due.Set();
        Disks.Report(heartbeat.Broker, heartbeat.DiskPercent);
        return new ControllerReply(ControllerStatus.Done) { Index = image.Index };
    }

    private Decision Unregister(ClusterImage image, UnregisterBroker request) => Decision.Of(
        request.MayBeDone && !image.Brokers.ContainsKey(request.Broker)
            ? Plan.Nothing
            : BrokerPlanner.Unregister(image, request.Broker, IsRunningImpaired(image, request.Broker)),
        new ControllerReply(ControllerStatus.Done));

    private static Decision Raise(ClusterImage image, RaiseFeatureLevel request) =>
        Decision.Of(FeatureLevelPlanner.Raise(image, request.Level), new(ControllerStatus.Done)) with
        {
            IsValidation = request.ValidateOnly,
        };

    private async Task<ControllerReply> AllocateAsync(AllocateProducerIds request, CancellationToken cancellation)
    {
        int count = Math.Max(request.Count, ProducerIdPlanner.BlockSize);
        return await _decisions.DecideAsync(
            image => Decision.Of(
                ProducerIdPlanner.NextBlock(image, request.Broker, request.Process, count),
                new ControllerReply(ControllerStatus.Done)
                {
                    FirstProducerId = ProducerIdEra.NextBlock(image, request.Process),
                    ProducerIds = count,
                }),
            cancellation);
    }
}
