using System.Collections.Immutable;
using Broker.Chaos.Clients;
using Broker.Chaos.Clients.Killing;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Histories;
using Broker.Chaos.Network;
using Broker.Chaos.Workloads;
using Broker.Chaos.Workloads.Liveness;
using Broker.Client;

namespace Broker.Chaos.Runs;

/// <summary>
/// One run from the first start of the brokers to the comparison of what they leave on their disks. What came of it
/// stands in the history.
/// </summary>
internal sealed class Run
{
    private readonly RunOptions _options;
    private readonly Recorder _recorder = new(TimeProvider.System);
    private readonly FirstLook _look;
    private readonly Progress _progress;
    private readonly Func<ClientOptions, IClientLibrary> _library;
    private Nemesis? _nemesis;

    public Run(RunOptions options, Func<ClientOptions, IClientLibrary> library)
    {
        _library = library;
        _options = options;
        _look = new FirstLook(_recorder);
        _progress = new Progress(
            () => $"{_recorder.Count} events, {_look.Anomalies} anomalies so far");
    }

    /// <exception cref="ClusterException">It could not be brought to its end.</exception>
    public async Task<History> PlayAsync(CancellationToken token)
    {
        await using INetwork network = await Choices.NetworkAsync(
            _options.Network, _options.Nodes, _options.Faults.Contains("lost-response"));
        Directory.CreateDirectory(_options.BrokerFolder);
        await using NodeCluster cluster = new(
            _options.BrokerFolder, _options.Nodes, network, _options.Broker, _options.Replicas, null, _options.IsSecure)
        {
            HealTimeout = _options.HealTimeout,
        };
        MortalLibrary clients = new(_library(cluster.Connection));
        Rig rig = new(cluster, network, clients);
        ImmutableArray<Fault> faults = [.. _options.Faults.Select(FaultCatalogue.Make)];
        ImmutableArray<Fault> throughout = [.. _options.Throughout.Select(FaultCatalogue.Make)];
        foreach (Fault fault in faults.Concat(throughout))
        {
            await fault.PrepareAsync(rig);
        }

        IWorkload workload = Choices.Workload(_options.Workload);
        Stage stage = new(
            clients,
            _recorder,
            _options.Seed,
            TimeSpan.FromSeconds(_options.Clients / _options.Rate));

        if (workload.ReasonAgainst(stage.Library) is { } reason)
        {
            throw new ClusterException($"cannot run workload '{workload.Name}': {reason}");
        }

        _progress.Say($"starting {_options.Nodes} brokers");
        await cluster.BootstrapAsync(token);
        await workload.PrepareAsync(stage, token);
        Schedule schedule = new Schedule(_options.Seed, faults, _options.Aims)
        {
            LongestFault = _options.LongestFault,
            SustainedFault = _options.Recovery.GetValueOrDefault() + Probes.AttemptTimeout,
        }.With(throughout);
        await BreakAsync(rig, schedule, workload, stage, token);
        await CompareAsync(cluster);
        await rig.Disks.ReleaseAsync();
        return _recorder.ToHistory();
    }

    private async Task BreakAsync(
        Rig rig, Schedule schedule, IWorkload workload, Stage stage, CancellationToken token)
    {
        NodeCluster cluster = rig.Cluster;
        Probes? probes = _options.Recovery is null ? null : new(stage, _options.Nodes);
        await (probes?.PrepareAsync(token) ?? Task.CompletedTask);
        _nemesis = new Nemesis(rig, new Sights(cluster, stage.Keys.Contains), _recorder);
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(token);
        using CancellationTokenSource over = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task observing = new Observer(cluster, stage.Keys, _recorder).RunAsync(over.Token);
        Task showing = Task.WhenAll(_progress.RunAsync(over.Token), _look.RunAsync(over.Token));

        IEnumerable<string> always = _options.Throughout.Select(fault => $"always {fault}");
        string faults = string.Join(", ", always.Concat(_options.Faults));
        _progress.Say($"{_options.Clients} clients run {workload.Name}; faults: {faults}");
        end.CancelAfter(_options.Time);
        Task playing = Task.WhenAll(
            Enumerable.Range(0, _options.Clients).Select(client => workload.PlayAsync(stage, client, end.Token)));
        Task breaking = _nemesis.RunAsync(schedule, end.Token);
        await Task.WhenAll(playing, breaking, probes?.RunAsync(end.Token) ?? Task.CompletedTask);
        token.ThrowIfCancellationRequested();
        _nemesis.ReportUnfired(_options.Faults.Concat(_options.Throughout));

        _progress.Say("all faults healed; waiting until all replicas are in sync");
        bool isHealed = await HealAsync(cluster, token);
        _progress.Say("running the final reads");
        await workload.ReadBackAsync(stage, token);

        // What nobody had read before may have been found damaged now.
        if (isHealed)
        {
            await HealAsync(cluster, token);
        }

        await over.CancelAsync();
        await Task.WhenAll(observing, showing);
    }

    /// <summary>That the cluster mends itself is a promise, too.</summary>
    /// <returns>Whether it has.</returns>
    private async Task<bool> HealAsync(NodeCluster cluster, CancellationToken token)
    {
        if (await cluster.FindMissingAsync(token) is not { } missing)
        {
            return true;
        }

        _recorder.Record(
            Operation.Nemesis,
            OperationType.Info,
            Functions.Unhealed,
            new Told(missing),
            $"still missing: {missing}");
        return false;
    }

    private async Task CompareAsync(NodeCluster cluster)
    {
        _progress.Say("comparing the replicas");
        await cluster.StopAsync();
        (int code, string told) = await Tool.TryAsync(
            _options.Broker[0], ["log", "verify", .. cluster.Nodes.Select(node => node.Data)]);
        string last = told.Trim().Split('\n')[^1];
        _recorder.Record(
            Operation.Nemesis, OperationType.Info, Functions.Verify, new Told(last), code == 0 ? null : told.Trim());
    }
}
