using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Histories;
using Broker.Chaos.Network;
using Broker.Chaos.Programs.Aimed;
using Broker.Chaos.Programs.Traces;
using Broker.Chaos.Reports;
using Broker.Chaos.Runs;
using Broker.Chaos.Scenarios;
using Broker.Chaos.Workloads;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Programs;

/// <summary>
/// The user's program during a local run. With a pipeline it is a service, which is fed, checked and restarted after a
/// crash. Without one, its exit code is the result.
/// </summary>
internal sealed class ProgramTest(ProgramOptions options, Objectives limits, Progress progress) : IAsyncDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _end = new();
    private Task _reading = Task.CompletedTask;
    private Task _supervising = Task.CompletedTask;
    private string[] _topics = [];
    private string[] _redrivable = [];
    private bool _wasStopped;

    public UserProgram Program { get; } = new(options);

    /// <summary>Set by <see cref="StartAsync"/> for a program with a pipeline.</summary>
    public RecordFeed? Feed { get; private set; }

    /// <inheritdoc cref="RunFacts.OptionalFaults"/>
    public string[] OptionalFaults =>
        options.HasDefaultFaults ? [.. FaultCatalogue.Aimed.Select(fault => fault.Name)] : [];

    /// <summary>An error of the test itself, after which it cannot pass; or null.</summary>
    private string? Failure => Program.Dependency?.Failure ?? Feed?.Failure ?? Program.Traffic.Failure;

    private bool HasExited => Program.Exits.Count >= options.Instances;

    /// <summary>Whether the program is likely to use a partition, so that its leader is worth a fault.</summary>
    public bool Uses(TopicPartition partition) => _topics is []
        ? !partition.Topic.StartsWith('_') && partition.Topic != RecordFeed.BrokerCheckTopic
        : _topics.Contains(partition.Topic);

    /// <summary>Sets the cluster up and starts the program. With a pipeline, waits until records come out.</summary>
    /// <returns>The stage for the rest of the run.</returns>
    public async Task<Stage> StartAsync(
        Rig rig, Stage stage, RunMonitor monitor, string folder, CancellationToken token)
    {
        // Only a tiered run keeps the tiny segments, without which nothing would be evicted.
        bool isTiered = stage.Topics.Configs.ContainsKey(TieredStore.EnableConfig);
        stage = stage with { Names = new("chaos-"), Topics = isTiered ? stage.Topics : new() };
        await SetUpAsync(ProgramEnvironment.Direct(rig.Cluster), stage, () => monitor.Now, folder, token);
        if (Feed is not { Ledger: var ledger })
        {
            Start();
            return stage;
        }

        Observe(Feed, monitor);
        if (options.Pipeline!.Dependency is { } commands)
            Program.Dependency = new(commands, folder, options.IdleTimeout);
        WarmUp warmUp = new(Program, Feed, () => monitor.Now, progress.Say) { Supervise = Supervise };
        if (options.CrashesAtStart)
            await new CrashBeforeFirstCommit().InjectAtStartAsync(Program, Start, warmUp, Feed, monitor, token);
        else
            Start();
        await warmUp.RunAsync(() => ledger.IsWarm, token);
        Supervise();
        await WatchQueuesAsync(Feed, stage, token);
        return stage;

        void Supervise() => _supervising = _supervising.IsCompleted ? SuperviseAsync() : _supervising;

        void Start()
        {
            Program.StartAll(ProgramEnvironment.Proxied(rig.Cluster, rig.Proxy!), folder, () => monitor.Now);
            progress.Say($"started the program; its output goes to {Program.LogOf(1)}");
            if (options.Pipeline is { } pipeline)
                progress.Say($"waiting until records of {pipeline.InputName} reach {pipeline.OutputName}");
        }
    }

    /// <summary>Injects the faults, until a command fails or a program without a pipeline exits.</summary>
    public async Task DirectAsync(Func<CancellationToken, Task> inject, CancellationToken until)
    {
        if (options.MustExit)
            progress.Say("the run ends when the program exits; for a program that keeps running, pass --time");
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(until);
        Program.Ended = end.Token;
        Program.Waits?.EndFaults = end.Cancel;
        if (Program.Waits is { StalledAt: not null })
            await end.CancelAsync();
        Task injecting = inject(end.Token);
        while (!injecting.IsCompleted && (Feed is null ? !HasExited : Failure is null))
            await Task.Delay(PollInterval, CancellationToken.None);
        await end.CancelAsync();
        await injecting;
        Program.Ended = _end.Token;
    }

    /// <summary>After all faults are healed: waits for the remaining output, and stops the program.</summary>
    public async Task FinishAsync(CancellationToken token)
    {
        _wasStopped = !HasExited;
        if (Feed is null && !HasExited)
            progress.Say("the program is still running; stopping it, so its exit code is not checked");
        if (Program.Waits is { StalledAt: null } waits)
        {
            long healedAt = waits.Now;
            if (!await Feed!.SendLastAsync(token))
                waits.StalledAt = healedAt;
            await waits.UntilDrainedAsync(limits, token);
            await RedriveAsync(waits, token);
            token.ThrowIfCancellationRequested();
        }

        await (Feed?.Results?.Query.RequireAsync(token) ?? Task.CompletedTask);
        await _end.CancelAsync();
        await Task.WhenAll(_reading, _supervising);
        await Program.StopAllAsync();

        // Before the last query, whose new ids are not required either.
        FedRecord[] early = [.. Feed?.Ledger.Records.Where(each => each.IsOptional && each.IsAcknowledged) ?? []];
        await (Feed?.FinishAsync(token) ?? Task.CompletedTask);
        if (early.Count(each => each is { Copies: 0, IsDeadLettered: false }) is > 0 and int skipped)
            progress.Say($"not checked: {Text.Of(skipped)} record(s) from before the program's start have no result");
    }

    public RunFacts AddResults(RunFacts facts, History history, string folder)
    {
        IReadOnlyList<FaultWindow> faults = FaultWindows.Of(history);
        ProgramChecks results =
            new(options, Program.Traffic, faults) { WasStopped = _wasStopped, Ledger = Feed?.Ledger };
        List<RunCheck> checks = [.. results.OfExits(Program.Exits, limits), results.Untested];
        if (Feed is not null && (options.HasAimedFaults || Feed.Requests is not null))
            checks.AddRange(results.Stalled(Program.Waits!.StalledAt), results.Abandoned);
        if (Feed is not null)
            checks.Add(ProgramChecks.TooSlow(Program.Waits!.Omitted));
        if (Feed?.Requests is { } requests && Failure is null)
            checks.Insert(0, requests.Check);
        if (options.MustExit)
            checks.Add(new("program-stuck", "The program did not exit in time", _wasStopped ? 1 : 0, []));
        string name = Path.GetFileName(options.Command[0]);
        facts = facts with
        {
            Workload = name,
            Program = name,
            OptionalFaults = OptionalFaults,
            FailedCommands = [.. Feed?.Commands.Select(command => command.Runs).Where(runs => runs.Failed > 0) ?? []],
            Exercises = [.. results.Exercises(facts.Faults), .. facts.Exercises ?? []],
        };
        if (Failure is { } failure)
            checks.Insert(0, ProgramChecks.Unchecked(failure));
        if (Feed is null || Program.Traffic.Failure is not null)
            return facts with { Checks = [.. checks, .. facts.Checks ?? []] };

        long? readAt = Feed.Results is { HasFailed: true } lost ? lost.ReadAt : null;
        readAt ??= Program.Dependency?.Failure is null ? null : Program.Waits!.UnblockedAt;
        long? cutoff = Failure is null ? Program.Waits!.LossCutoff : Program.Waits!.CutoffAfterFailure(limits, readAt);
        RecordAudit audit = new(Feed.Ledger, faults, limits, cutoff)
        {
            IsOrdered = Feed is { IsOrdered: true, Results: null },
        };
        Suspect[] suspects = [.. audit.Suspects.Select(each => each with { IsPolled = Feed.Results is not null })];
        Suspect[] unsaved = Failure is null ? Feed.Expected?.FindUnsaved() ?? [] : [];
        audit.WriteCsv(Path.Combine(folder, ReportFolder.RecordsName));
        return facts with
        {
            Checks = [.. Failure is null ? audit.Checks : audit.Proven, .. checks, .. facts.Checks ?? []],
            Fed = Feed.Ledger.Records.Count(each => !each.IsOptional),
            Delays = audit.Delays,
            Trace = LogSearch.Quote(
                RecordTracer.Of([.. suspects, .. unsaved], Program.Traffic.Trail, faults),
                [.. Enumerable.Range(1, options.Instances).Select(Program.LogOf)]),
        };
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_reading, _supervising);
        Program.Dispose();
        Feed?.Dispose();
        options.Pipeline?.Ids.Schemas?.Dispose();
        _end.Dispose();
    }

    private async Task SetUpAsync(
        ProgramEnvironment cluster, Stage stage, Func<long> clock, string folder, CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(cluster.Connection);
        if (cluster.Connection.Sasl is not null)
            await ClusterAccess.AllowProgramAsync(client, token);
        await (options.Setup?.Invoke(client, progress.Say, token) ?? Task.CompletedTask);
        Destinations destinations = new(client, stage, options);
        if (options.Pipeline is { } pipeline)
        {
            Destination? input = await ProvideAsync(pipeline.Input, pipeline.InputType);
            Destination? output = await ProvideAsync(pipeline.Output, pipeline.OutputType);
            _topics = [.. new[] { input?.Topic, output?.Topic }.OfType<string>()];
            if (pipeline.Ids.Schemas is { } schemas)
                await schemas.StartAsync(cluster.Registries, cluster.Connection, token);

            // Throws now if the template does not match the schema.
            pipeline.Ids.ValueOf(1);
            Feed = new(options, limits, input, cluster, Path.Combine(folder, ReportFolder.Brokers), clock);
            if ((pipeline.Feed ?? pipeline.Results ?? pipeline.Expected) is not null)
                ExemptCommands(Feed);
            await Feed.OpenAsync(stage, destinations, output, token);
        }

        foreach (string topic in options.Topics.Except(_topics))
            await ProvideAsync(topic, DestinationType.Topic);

        async Task<Destination?> ProvideAsync(string? name, DestinationType type) =>
            name is null || type == DestinationType.Exchange
                ? null
                : await destinations.ProvideAsync(name, type, token);
    }

    /// <summary>After the warm-up, because the program may create its queues and share groups itself.</summary>
    private async Task WatchQueuesAsync(RecordFeed feed, Stage stage, CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(Program.Connection);
        Destinations destinations = new(client, stage, options);
        foreach (string queue in await destinations.ListQueuesAsync(token))
        {
            _topics = [.. _topics, queue];
            if (await destinations.DeadLettersOfAsync(queue, token) is not { } topic)
                continue;
            _redrivable = [.. _redrivable, queue];
            _reading = Task.WhenAll(_reading, feed.ReadDeadLettersAsync(topic, _end.Token));
        }
    }

    /// <summary>
    /// Faults can use up the deliveries of a correct worker, so its dead letters get another attempt, as an operator
    /// would give them. In an input topic, the brokers' checkers would take the copies for duplicates.
    /// </summary>
    private async Task RedriveAsync(ProgramWaits waits, CancellationToken token)
    {
        if (limits.AllowsDeadLetters || Feed!.IsOrdered || Failure is not null || Feed.Ledger.Redrive() is 0)
            return;
        progress.Say("redriving the dead letters");
        await using BrokerClient client = BrokerClient.Create(Program.Connection);
        try
        {
            foreach (string queue in _redrivable)
                await client.Queues.RedriveAsync(queue, token: token);
        }
        catch (BrokerException refused)
        {
            progress.Say($"the dead letters stay without a result: {refused.Message}");
            return;
        }

        await waits.UntilRedrivenAsync(token);
    }

    /// <summary>Kafka clients must use the proxy's addresses, but those of a command are not the program's.</summary>
    private void ExemptCommands(RecordFeed feed)
    {
        Callers commands = new();
        commands.Track(1, () => feed.Commands.SelectMany(command => command.Processes));
        Program.Traffic.IsHelper =
            async ports => await commands.FindAsync(ports.Local, ports.Remote) != Callers.Unknown;
    }

    /// <summary>Starts to read the results, and connects the feed to the waits and the proxy.</summary>
    private void Observe(RecordFeed feed, RunMonitor monitor)
    {
        (RecordLedger ledger, RecordIds ids) = (feed.Ledger, options.Pipeline!.Ids);
        Program.Waits = new(options, ledger, () => monitor.Now, progress.Say)
        {
            IsOrdered = feed.IsOrdered,
            Confirm = feed.ConfirmAsync,
            CpuWait = () => Enumerable.Range(1, options.Instances).Max(each => Program.Find(each)?.CpuWait ?? default),
            HasFailed = () => Failure is not null,
            CanReadResults = () => Program.Traffic.Failure is null && feed.Results is not { HasFailed: true },
            ExpectsCommits = () => feed.IsOrdered || Program.Traffic.Sessions.Groups.Length > 0,
        };
        monitor.Status = () =>
            $"{Text.Of(ledger.Fed)} in, {Text.Of(ledger.Delivered)} out, {Text.Of(ledger.Duplicated)} duplicated";
        Program.Traffic.Trail.FindOutputId = record => feed.Expected is null ? ids.FindInTransit(record)
            : ids.FindText(ids.Decoded(record)) is { } id ? RecordIds.HashOf(id)
            : null;
        if (options.Pipeline.Feed is not null)
            Program.Traffic.Trail.FindId = ids.FindInInput;
        _reading = feed.ReadResultsAsync(_end.Token);
    }

    /// <summary>Restarts instances that exit, as systemd or Kubernetes would.</summary>
    private async Task SuperviseAsync()
    {
        int handled = 0;
        while (await Deadline.SleepAsync(PollInterval, _end.Token))
        {
            ProgramExit[] exits = [.. Program.Exits.Skip(handled)];
            handled += exits.Length;
            Array.ForEach(exits, exit => progress.Say($"program {exit}; restarting it"));
            await Task.WhenAll(exits.Select(exit => Program.CleanUpAsync(exit.Instance)));
            if (exits.Length > 0 && await Deadline.SleepAsync(ProgramFault.RestartDelay, _end.Token))
                Array.ForEach(exits, exit => Program.Start(exit.Instance));
        }
    }
}
