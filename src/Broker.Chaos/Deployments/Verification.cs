using System.Diagnostics;
using Broker.Chaos.Clients;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Histories;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;
using Broker.Chaos.Workloads;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Deployments;

/// <summary>One run on a deployed cluster, from the creation of its topics to the report.</summary>
internal sealed class Verification
{
    /// <summary>The most operations that a run keeps for its checkers.</summary>
    private const int MaxOperations = 10_000_000;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(30);

    /// <summary>How much longer than the first client the others may take to start.</summary>
    private static readonly TimeSpan StartSpread = TimeSpan.FromSeconds(5);

    /// <summary>The workloads that use only their own topics, and the operation that shows each to work.</summary>
    private static readonly Dictionary<string, string> Proofs = new()
    {
        ["queue"] = Functions.Send,
        ["group"] = Functions.Commit,
        ["txn"] = Functions.Txn,
        ["bank"] = Functions.Txn,
        ["share"] = Jobs.Accept,
        ["share-txn"] = Jobs.Process,
    };

    private readonly VerifyOptions _options;
    private readonly Progress _progress;
    private readonly RunMonitor _monitor;
    private readonly IWorkload _workload;
    private readonly Stage _stage;
    private readonly DeployedCluster _cluster;
    private readonly List<RunCheck> _checks = [];

    /// <exception cref="ClusterException">The options cannot work.</exception>
    public Verification(VerifyOptions options, ClientOptions connection, Progress progress)
    {
        Validate(options);
        (_options, _progress) = (options, progress);
        _monitor = new RunMonitor(progress);
        _workload = Choices.Workload(options.Workload);
        _stage = new Stage(new SdkLibrary(connection, options.DeliveryTimeout), _monitor, options.Seed, options.Pause)
        {
            Names = OwnedNames.Unique(options.Prefix),
            Topics = options.Topics,
        };
        _cluster = new DeployedCluster(_stage, options.HealTimeout);
    }

    public static IEnumerable<string> Workloads => Proofs.Keys;

    /// <param name="stop">Ends the faults early. The run still reaches a verdict.</param>
    /// <param name="abort">Skips the verdict. Faults are still healed and topics deleted.</param>
    /// <returns>The report, and the folder that it was written to.</returns>
    public async Task<(Report Report, string Folder)> RunAsync(CancellationToken stop, CancellationToken abort)
    {
        DateTimeOffset started = DateTimeOffset.Now;
        string? folder = _options.Report is null ? null : ReportFolder.Prepare(_options.Report, _options.Workload);
        ClusterDescription cluster = await _cluster.DiscoverAsync(stop);
        _options.Scenario?.CheckTargets(_cluster.Brokers);
        folder ??= ReportFolder.Prepare(null, _options.Workload);
        _progress.Say(
            $"cluster {cluster.ClusterId} has {CountText.Of(cluster.Brokers.Count, "broker")}; seed {_options.Seed}");
        try
        {
            await PrepareAsync(stop);
            Observer observer = new(_stage.Library.Connection, cluster: null, _stage.Keys, _monitor);
            await _monitor.WatchAsync(observer, () => RunWorkloadAsync(folder, stop, abort));
        }
        finally
        {
            _checks.Add(await Cleanup.RunAsync(_stage.Library.Connection, _stage.Names, _progress));
        }

        _progress.Say("checking the history");
        RunFacts facts = _options.ToFacts(started) with
        {
            Nodes = cluster.Brokers.Count,
            Checks = _checks,
            Keys = _stage.Keys.Names,
        };
        Report report = Report.Of(facts, _monitor.ToHistory());
        ReportFolder.Write(folder, report);
        return (report, folder);
    }

    private static void Validate(VerifyOptions options)
    {
        double seconds = options.Time?.TotalSeconds
            ?? options.Scenario!.Steps.Sum(each => each.Duration.TotalSeconds) * options.Scenario.Repeat;
        if (seconds * options.Rate > MaxOperations)
        {
            throw new ClusterException(
                $"the run would exceed {Text.Of(MaxOperations)} operations; shorten it, lower --rate, or use --canary");
        }

        if (options.Workload is "queue" or "txn"
            && options.Scenario?.Faults.FirstOrDefault(each => each.Aim == Aim.Coordinator) is { } step)
        {
            throw new ClusterException(
                $"{step.Where}: workload {options.Workload} has no group coordinator; use group, bank or share");
        }
    }

    private async Task PrepareAsync(CancellationToken token)
    {
        _progress.Say($"creating the topics {_stage.Names.Prefix}*");
        await _workload.PrepareAsync(_stage, token);
        if (_options.Scenario is { HasCommands: true }
            && await _cluster.FindMissingAsync(token, StartTimeout) is { } missing)
        {
            throw new ClusterException($"no fault was injected, because the cluster is degraded; missing: {missing}");
        }

        await using BrokerClient client = await BrokerClient.ConnectAsync(_stage.Library.Connection, token);
        if (await _stage.Keys.DescribeAsync(client, token) is [{ State.Replicas.Count: < 3 and var replicas }, ..])
            _progress.Say($"warning: the replication factor is {replicas}; to test failover, pass --replicas 3");
    }

    private async Task RunWorkloadAsync(string folder, CancellationToken stop, CancellationToken abort)
    {
        CommandFaults commands = new(_cluster, _monitor, _progress, folder, _options.Seed);
        using (stop.Register(() => _progress.Say(abort.IsCancellationRequested
            ? "stopping"
            : "stopping; press Ctrl-C again to skip the final reads and the verdict")))
        {
            await Load.RunAsync(
                _workload, _stage, _options.Clients, DirectUntilStoppedAsync, others: null, abort,
                until => _monitor.Writes.WaitAsync(_options.Recovery, _options.Pause, _progress.Say, until));
        }

        abort.ThrowIfCancellationRequested();
        if (_options.Scenario is { HasCommands: true } scenario)
        {
            _checks.Add(commands.Check);
            _monitor.ReportUnfired(scenario.FaultNames.Except(commands.Attempted));
            await commands.FinishAsync(abort);
        }

        _progress.Say("running the final reads");
        await _workload.ReadBackAsync(_stage, abort);

        // Ctrl-C ends only the faults, because the verdict depends on whether writes resume.
        async Task DirectUntilStoppedAsync(CancellationToken until)
        {
            using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(until, stop);
            try
            {
                await DirectAsync(commands, end.Token);
            }
            catch (OperationCanceledException) when (_monitor.HasSucceeded(Proofs[_workload.Name]))
            {
                until.ThrowIfCancellationRequested();
            }
        }
    }

    private async Task WaitForClientsAsync(CancellationToken until)
    {
        // A workload that cannot run, for example for lack of an ACL, must neither pass nor get a fault.
        string proof = Proofs[_workload.Name];
        for (long started = Stopwatch.GetTimestamp(); !_monitor.HasSucceeded(proof); await Task.Delay(50, until))
        {
            if (Stopwatch.GetElapsedTime(started) > StartTimeout + (_options.Pause * 10))
            {
                throw new ClusterException($"workload {_workload.Name} does not work on this cluster: no {proof} "
                    + $"succeeded. The last error was: {_monitor.LastError ?? "none"}");
            }
        }

        long proven = Stopwatch.GetTimestamp();
        while (_monitor.HasStartingWriter && Stopwatch.GetElapsedTime(proven) < StartSpread)
            await Task.Delay(50, until);
        _monitor.Record(Operation.Nemesis, OperationType.Info, Functions.ClientsReady, new Told(""));
    }

    private async Task DirectAsync(CommandFaults commands, CancellationToken until)
    {
        await WaitForClientsAsync(until);
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(until);
        end.CancelAfter(_options.Time ?? Timeout.InfiniteTimeSpan);
        if (_options.Scenario is { } scenario)
        {
            _progress.Say($"{_options.Clients} clients run {_workload.Name}; scenario: {scenario.Name ?? "unnamed"}");
            await scenario.PlayAsync(
                step => commands.InjectAsync(step, end.Token), _options.Time is not null, end.Token);
            return;
        }

        string time = Text.Clock(_options.Time!.Value);
        _progress.Say($"{_options.Clients} clients run {_workload.Name} for {time}; inject your faults now");
        await Deadline.SleepAsync(Timeout.InfiniteTimeSpan, end.Token);
    }
}
