using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Harness.Production;
using Broker.Chaos.Harness.Soak.Resources;
using Broker.Chaos.Network;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Client;
using Stopwatch = System.Diagnostics.Stopwatch;

namespace Broker.Chaos.Harness.Soak;

/// <summary>
/// A run with all features and several workloads at once. The operator and the faults follow the upgrade, if there is
/// one, because the operator uses the newest feature level.
/// </summary>
/// <param name="release">The executable to start on; null for no upgrade.</param>
/// <param name="cgroups">Null to limit only the heap.</param>
internal sealed class SoakRun(
    RunOptions options, string? release, MemoryCgroups? cgroups, string folder, Progress progress)
{
    private const string SamplesName = "resources.csv";

    private static readonly TimeSpan LongestFault = TimeSpan.FromSeconds(8);

    private readonly RunMonitor _monitor = new(progress);
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly string _brokers = Path.Combine(folder, ReportFolder.Brokers);

    /// <exception cref="ClusterException">The run could not be completed.</exception>
    public async Task<Report> PlayAsync(CancellationToken token)
    {
        RunFacts facts = options.ToFacts(DateTimeOffset.Now);
        using IDisposable claim = BrokerFolder.Claim(_brokers);
        ReportFolder.Prepare(folder, options.Workload);
        SoakReport results;
        await using (INetwork network = await Choices.NetworkAsync(options.Network, options.Nodes))
        {
            await using ProductionCluster profile = new(_brokers, network);
            foreach (Node node in profile.Cluster.Nodes)
                node.Wrap(cgroups?.Create(node.Id, ProductionCluster.MemoryLimit) ?? []);
            SoakWorkloads workloads = new(profile.Cluster, _monitor, options);
            Rig rig = new(profile.Cluster, network, workloads.Killable) { Store = profile.Store };
            try
            {
                results = await RunClusterAsync(profile, rig, workloads, token);
            }
            catch (Exception e) when (e is RequestException or UnreachableException or HttpRequestException)
            {
                throw new ClusterException($"cannot set up the run: {e.Message}; see the logs in {_brokers}", e);
            }
        }

        progress.Say("checking the histories");
        Report report = results.Write(folder, facts, _monitor.ToHistory());
        if (report.Verdict.IsValid)
            BrokerFolder.KeepLogs(_brokers);
        return report;
    }

    private ISoakActivity[] Activities(ProductionCluster profile) =>
    [
        new StockFileCopy(profile),
        new SoakOperator(profile, options.Seed, options.Time!.Value),
    ];

    private async Task<SoakReport> RunClusterAsync(
        ProductionCluster profile, Rig rig, SoakWorkloads workloads, CancellationToken token)
    {
        NodeCluster cluster = rig.Cluster;
        progress.Say($"starting {options.Nodes} brokers of {release ?? options.Broker[0]}; seed {options.Seed}");
        await profile.StartAsync(release, SoakCluster.Settings, token);
        await workloads.PrepareAsync(token);

        SoakFeatures features = new(profile, workloads);
        await features.EnableAsync(token);
        ISoakActivity[] activities = Activities(profile);
        Drains drains = new(cluster, progress);
        Demotions demotions = new(() => _clock.Elapsed);
        BrokerCounters counters = new(cluster, demotions);
        Evidence evidence = new(cluster, workloads, features.Guards, activities, drains, counters);
        ResourceSampler sampler = new(cluster, counters.HeapOf);
        FinalChecks final = new(cluster, _monitor, progress);
        TaskCompletionSource upgraded = new(TaskCreationOptions.RunContinuationsAsynchronously);
        (TimeSpan From, TimeSpan To) steady = default;

        _monitor.Status = () => "history entries: "
            + string.Join(", ", workloads.All.Select(each => $"{each.Name} {Text.Of(each.Recorder.Count)}"));
        using CancellationTokenSource over = new();
        Task sampling = sampler.RunAsync(over.Token);
        try
        {
            await _monitor.WatchAsync(new Observer(cluster.Connection, cluster, workloads.Keys, workloads), async () =>
            {
                await Load.RunAsync(Clients(), DirectAsync, token);
                token.ThrowIfCancellationRequested();
                if (!await drains.FinishAsync(token))
                    _monitor.ReportUnhealed("the end of the balancer's moves");
                await final.ReadBackAsync(ReadBackAsync, token);
            });
        }
        finally
        {
            await over.CancelAsync();
            await sampling;

            // Written first, so that a run that cannot be completed keeps its measurements.
            ResourceUse.WriteCsv(Path.Combine(folder, SamplesName), sampler.Samples);
        }

        await final.CompareReplicasAsync();
        ResourceUse resources = new(sampler.Samples, steady, ProductionCluster.MemoryLimit)
        {
            Killed = cgroups?.ReadKills() ?? [],
        };
        return new SoakReport(workloads, features.Guards, activities, evidence.Counts(), resources, demotions);

        IEnumerable<Func<CancellationToken, Task>> Clients()
        {
            ProcessNumbers numbers = new();
            return
            [
                .. workloads.All.SelectMany(each => Load.ClientsOf(each.Workload, each.Stage, each.Clients)),
                .. from guard in features.Guards
                   select AfterUpgrade(until => guard.RunAsync(new(_monitor, numbers), until)),
                .. activities.Select(activity => AfterUpgrade(activity.RunAsync)),
                AfterUpgrade(drains.RunAsync),
                AfterUpgrade(counters.RunAsync),
            ];
        }

        Func<CancellationToken, Task> AfterUpgrade(Func<CancellationToken, Task> run) => async until =>
        {
            await upgraded.Task.WaitAsync(until);
            await run(until);
        };

        async Task DirectAsync(CancellationToken until)
        {
            if (release is not null)
                await new RollingUpgrade(cluster, workloads, _brokers).RunAsync(until);
            foreach (ISoakActivity activity in activities)
                await activity.PrepareAsync(until);
            upgraded.SetResult();
            steady.From = sampler.Now;
            await InjectAsync(rig, workloads, until);
            steady.To = sampler.Now;
            await evidence.CollectAsync(until);
        }

        Task ReadBackAsync()
        {
            progress.Say("running the final reads");
            return Task.WhenAll(workloads.All.Select(each => each.Workload.ReadBackAsync(each.Stage, token))
                .Concat(activities.Select(activity => activity.VerifyAsync(token))));
        }
    }

    private async Task InjectAsync(Rig rig, SoakWorkloads workloads, CancellationToken token)
    {
        progress.Say($"all features are on; faults: {string.Join(", ", options.Faults.DefaultIfEmpty("none"))}");
        Sights sights = new(rig.Cluster, workloads.Keys.Contains)
        {
            Spared = fault => SoakCluster.EndsProcess(fault) ? rig.Cluster[SoakCluster.LongLived] : null,
        };
        Nemesis nemesis = new(rig, sights, workloads);
        Schedule schedule = new(options.Seed, [.. options.Faults.Select(FaultCatalogue.Make)], [])
        {
            LongestFault = LongestFault,
        };
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(token);
        end.CancelAfter(options.Time!.Value);
        await nemesis.PlayAsync(schedule.Rounds(), end.Token);
        await Deadline.SleepAsync(Timeout.InfiniteTimeSpan, end.Token);
        _monitor.ReportUnfired(options.Faults.Except(nemesis.Fired));
    }
}
