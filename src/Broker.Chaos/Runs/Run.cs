using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Clients.Killing;
using Broker.Chaos.Clusters;
using Broker.Chaos.Deployments;
using Broker.Chaos.Faults;
using Broker.Chaos.Histories;
using Broker.Chaos.Network;
using Broker.Chaos.Programs;
using Broker.Chaos.Reports;
using Broker.Chaos.Scenarios;
using Broker.Chaos.Sweeps;
using Broker.Chaos.Workloads;
using Broker.Chaos.Workloads.Liveness;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Runs;

/// <summary>One run on local brokers, from their first start to the report.</summary>
/// <param name="program">The user's program, if one is tested.</param>
internal sealed class Run(
    RunOptions options, Func<ClientOptions, IClientLibrary> library, Progress progress, ProgramTest? program = null)
{
    /// <summary>New clients connect this long after a fault begins, which is within the shortest fault.</summary>
    private static readonly TimeSpan ProbeDelay = TimeSpan.FromMilliseconds(500);

    private readonly RunMonitor _monitor = new(progress);
    private readonly FaultPlan _plan = new(options);
    private readonly List<RunCheck> _checks = [];
    private readonly List<Exercise> _exercises = [];
    private readonly IReadOnlyDictionary<string, string> _settings = options.EffectiveSettings;
    private readonly KeyTable _keys = new();

    /// <summary>If set, the brokers serve AMQP, and this wraps the client library with their addresses.</summary>
    public Func<IClientLibrary, IReadOnlyList<HostAndPort>, IClientLibrary>? OverAmqp { get; init; }

    /// <returns>The report, and the folder that it was written to.</returns>
    /// <exception cref="ClusterException">The run could not be completed.</exception>
    public async Task<(Report Report, string Folder)> PlayAsync(CancellationToken token)
    {
        DateTimeOffset started = DateTimeOffset.Now;
        string folder = options.Report is null
            ? ReportFolder.Prepare(null, program is null ? options.Workload : "exec")
            : Path.GetFullPath(options.Report);
        string brokers = Path.Combine(folder, ReportFolder.Brokers);
        using IDisposable claim = BrokerFolder.Claim(brokers);
        ReportFolder.Prepare(folder, options.Workload);
        try
        {
            await RunClusterAsync(folder, brokers, token);
        }
        catch (OperationCanceledException) when (!Requirements.Of(options.AllFaults).HasFlag(Needs.Root))
        {
            // With loop disks, the data directories are still mounted.
            BrokerFolder.KeepLogs(brokers);
            throw;
        }

        progress.Say("checking the history");
        History history = _monitor.ToHistory();
        RunFacts facts = options.ToFacts(started) with { Checks = _checks, Exercises = _exercises, Keys = _keys.Names };
        Report report = Report.Of(program?.AddResults(facts, history, folder) ?? facts, history);
        ReportFolder.Write(folder, report);
        if (report.Verdict.IsValid)
            BrokerFolder.KeepLogs(brokers);
        return (report, folder);
    }

    private async Task RunClusterAsync(string folder, string brokers, CancellationToken token)
    {
        int hosts = options.Sites * options.Nodes;
        await using INetwork network = await Choices.NetworkAsync(options.Network, hosts);
        bool hasProxy = program is not null || Requirements.Of(options.Faults).HasFlag(Needs.Proxy);
        await using ClientProxy? proxy = hasProxy ? new(network, hosts) : null;
        await using NodeCluster cluster = new(
            brokers, options.Nodes, proxy ?? network, options.Broker, options.Replicas, _settings, options.IsSecure,
            options.Sites)
        {
            HealTimeout = options.HealTimeout,
        };
        await using ProgramTest? running = program;
        if (program is not null)
            ProgramEnvironment.EnableListeners(cluster);
        IClientLibrary chosen = library(cluster.Connection);
        MortalLibrary clients = new(OverAmqp?.Invoke(chosen, cluster.EnableAmqp()) ?? chosen);
        TieredStore? store = options.IsTiered ? new(brokers) : null;
        store?.Attach(cluster);
        SitePair? sites = options.Sites > 1 ? new(cluster, brokers) { OnLoss = RecordLoss } : null;
        Rig rig = new(cluster, network, clients)
        {
            Program = program?.Program,
            Proxy = proxy,
            Store = store,
            Sites = sites,
            RecoveryLimit = options.Objectives.MaxRecovery,
            MinInSync = (int)(BrokerSettings.NumberOf("min.insync.replicas", _settings) ?? 1),
        };
        await _plan.PrepareAsync(rig);

        IWorkload workload = Choices.Workload(options.Workload);
        Stage stage = new(clients, _monitor, options.Seed, options.Pause) { Keys = _keys };
        if (store is not null)
            stage = stage.WithTopicConfigs(TieredStore.TopicConfigs);
        if (workload.ReasonAgainst(stage.Library) is { } reason)
            throw new ClusterException($"cannot run workload '{workload.Name}': {reason}");

        progress.Say($"starting {options.Nodes} brokers; seed {options.Seed}");
        await cluster.BootstrapAsync(token);
        await (sites?.StartStandbysAsync(token) ?? Task.CompletedTask);

        // Before the program starts, which may run only briefly.
        await using Probes? probes = await PrepareProbesAsync(stage, token);
        if (program is not null)
        {
            (proxy!.Tls, proxy.Forward) = (cluster.LoadTls(), program.Program.Traffic.ForwardAsync);
            stage = await program.StartAsync(rig, stage, _monitor, folder, token);
            workload = program.Feed ?? workload;
        }

        await workload.PrepareAsync(stage, token);
        await (sites?.WaitForPointAsync(token) ?? Task.CompletedTask);
        FinalChecks final = new(cluster, _monitor, progress);
        await _monitor.WatchAsync(new Observer(cluster.Connection, cluster, stage.Keys, _monitor), async () =>
        {
            await InjectAsync(rig, workload, stage, probes, folder, token);
            await final.ReadBackAsync(
                async () =>
                {
                    await (program?.FinishAsync(token) ?? Task.CompletedTask);
                    progress.Say("running the final reads");
                    await workload.ReadBackAsync(stage, token);
                },
                token);
        });
        await final.CompareReplicasAsync();
        await rig.Disks.ReleaseAsync();
        if (store is not null)
        {
            progress.Say($"the store holds {CountText.Of(store.TopicObjects, "object")} of tiered topics");
            _checks.Add(store.Check);
        }
    }

    private void RecordLoss(IReadOnlyList<ConsumedRecord> rescued)
    {
        var offsets = rescued.Where(each => _keys.Contains(each.Partition)).GroupBy(each => _keys.KeyOf(each.Partition))
            .ToImmutableSortedDictionary(
                key => key.Key, key => key.Select(each => new PlacedValue(each.Offset.Value, 0)).ToImmutableArray());
        _monitor.Record(Operation.Nemesis, OperationType.Info, Functions.Rescued, new Steps([new Poll(offsets)]));
        program?.Feed?.LoseWithSite(rescued);
    }

    private async Task<Probes?> PrepareProbesAsync(Stage stage, CancellationToken token)
    {
        if (options.Objectives.MaxRecovery is not { } limit)
            return null;
        long groups = BrokerSettings.NumberOf("offsets.topic.num.partitions", _settings) ?? 1;
        Probes probes = new(stage, options.Nodes, (int)Math.Min(groups, options.Nodes), limit)
        {
            HasRunningClient = !options.Sweep.IsEmpty,
        };
        await probes.PrepareAsync(token);
        foreach ((string kind, string error) in probes.Skipped)
        {
            progress.Say($"the {kind} probe is skipped, because the brokers refuse it: {error}");
            _exercises.Add(new Exercise($"{kind} probe", 0, $"the brokers refuse it: {error}"));
        }

        return probes;
    }

    private async Task InjectAsync(
        Rig rig, IWorkload workload, Stage stage, Probes? probes, string folder, CancellationToken token)
    {
        Sights sights = new(
            rig.Cluster,
            program is null ? stage.Keys.Contains : each => !Probes.Owns(each.Topic) && program.Uses(each));
        Nemesis nemesis = new(rig, sights, _monitor)
        {
            OnInjected = () => probes?.Request(ProbeDelay),
            WaitForProbes = until => probes?.FindStalledAsync(TimeSpan.Zero, until) ?? Task.CompletedTask,
            IsChecked = topic => Probes.Owns(topic) || stage.Keys.Contains(new TopicPartition(topic, 0)),
        };
        DeployedCluster view = new(stage, options.HealTimeout);
        if (options.Scenario is { HasCommands: true })
            await view.DiscoverAsync(token);
        CommandFaults commands = new(view, _monitor, progress, folder, options.Seed);
        IEnumerable<string> names = options.Scenario?.FaultNames ?? options.Faults;
        string faults = string.Join(", ", options.Throughout.Select(fault => $"always {fault}").Concat(names));
        Sweep? sweep = options.Sweep.IsEmpty ? null : new(options, rig.Cluster, nemesis, probes!, progress);
        faults = faults != "" ? faults : sweep is null ? "none" : "link patterns";
        progress.Say($"{options.Clients} clients run {workload.Name}; faults: {faults}");
        if (options.UsesLongFaults)
            progress.Say($"a long fault lasts {Text.Of(options.LongFault)}, beyond the timers and the recovery limit");

        Task PlayAsync(CancellationToken until) => _plan.PlayAsync(rig.Cluster, nemesis, commands, sweep, until);
        async Task DirectAsync(CancellationToken until)
        {
            await (program?.DirectAsync(PlayAsync, until) ?? PlayAsync(until));

            // An outage that begins with the last fault is measured until it ends or exceeds the limit.
            await (probes?.FindStalledAsync(TimeSpan.Zero, until) ?? Task.CompletedTask);
        }

        await Load.RunAsync(
            workload, stage, options.Clients, DirectAsync, probes is null ? null : probes.RunAsync, token,
            until => _monitor.Writes.WaitAsync(options.Objectives.MaxRecovery, stage.Pause, progress.Say, until));
        token.ThrowIfCancellationRequested();
        _monitor.ReportUnfired(names.Concat(options.Throughout).Where(FaultPlan.IsScheduled)
            .Except([.. nemesis.Fired, .. commands.Attempted, .. program?.OptionalFaults ?? []]));
        if (options.Scenario is { HasCommands: true })
            _checks.Add(commands.Check);
        _checks.AddRange(sweep?.Checks ?? []);
    }
}
