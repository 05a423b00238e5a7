using System.Diagnostics;
using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;
using Broker.Chaos.Histories;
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
    private const int MaxUnexpected = 5;
    private const int MaxWarmUpBatch = 16;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan WarmUpInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _end = new();
    private Task _reading = Task.CompletedTask;
    private Task _supervising = Task.CompletedTask;
    private Stage? _stage;
    private bool _isStuck;

    public UserProgram Program { get; } = new(options);

    public RecordFeed? Feed { get; } =
        options.Pipeline is { } pipeline ? new(pipeline, options.Partitions, options.IsAccelerated) : null;

    /// <inheritdoc cref="RunFacts.OptionalFaults"/>
    public string[] OptionalFaults =>
        options.HasDefaultFaults ? [.. FaultCatalogue.Aimed.Select(fault => fault.Name)] : [];

    private bool HasExited => Program.Exits.Count >= options.Instances;

    /// <summary>Whether the program is likely to use a partition, so that its leader is worth a fault.</summary>
    public bool Uses(TopicPartition partition) => options.Pipeline is { } topics
        ? partition.Topic == topics.Input || partition.Topic == topics.Output
        : !partition.Topic.StartsWith("__", StringComparison.Ordinal);

    /// <summary>Creates the topics and starts the program. With a pipeline, waits until records come out.</summary>
    /// <returns>The stage for the rest of the run.</returns>
    public async Task<Stage> StartAsync(Stage stage, RunMonitor monitor, string folder, CancellationToken token)
    {
        // Only a tiered run keeps the tiny segments, without which nothing would be evicted.
        bool isTiered = stage.Topics.Configs.ContainsKey(TieredStore.EnableConfig);
        _stage = stage = stage with { Names = new("chaos-"), Topics = isTiered ? stage.Topics : new() };
        ClientOptions connection = stage.Library.Connection;
        if (options.Pipeline is not null)
            await stage.CreateTopicAsync(options.Pipeline.Input, options.Partitions, token);
        await using (BrokerClient client = BrokerClient.Create(connection))
        {
            IEnumerable<string> topics = options.Pipeline is { } pipeline
                ? options.Topics.Union([pipeline.Output]).Except([pipeline.Input])
                : options.Topics.Distinct();
            foreach (string topic in topics)
                await client.Admin.CreateTopicAsync(topic, stage.TopicWith(options.Partitions), token);
        }

        Program.StartAll(connection, folder, () => monitor.Now);
        progress.Say($"started the program; its output goes to {Program.LogOf(1)}");
        if (Feed is not { Ledger: var ledger })
            return stage;

        Feed.Monitor = monitor;
        Program.Waits = new(options, ledger, () => monitor.Now, progress.Say);
        monitor.Status = () =>
            $"{Text.Of(ledger.Fed)} in, {Text.Of(ledger.Delivered)} out, {Text.Of(ledger.Duplicated)} duplicated";
        _reading = Feed.ReadOutputAsync(connection, stopsAtEnd: false, _end.Token);
        await WarmUpAsync(Feed, stage, token);
        _supervising = SuperviseAsync();
        return stage;
    }

    /// <summary>Injects the faults. Without a pipeline, they end when the program exits.</summary>
    public async Task DirectAsync(Func<CancellationToken, Task> inject, CancellationToken until)
    {
        if (options.MustExit)
            progress.Say("the run ends when the program exits; for a program that keeps running, pass --time");
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(until);
        Program.Ended = end.Token;
        Program.Waits?.EndFaults = end.Cancel;
        Task injecting = inject(end.Token);
        while (Feed is null && !injecting.IsCompleted && !HasExited)
            await Task.Delay(PollInterval, CancellationToken.None);
        if (Feed is null)
            await end.CancelAsync();
        await injecting;
        Program.Ended = _end.Token;
    }

    /// <summary>After all faults are healed: waits for the remaining output, and stops the program.</summary>
    public async Task FinishAsync(CancellationToken token)
    {
        _isStuck = options.MustExit && !HasExited;
        if (Feed is null && !HasExited)
            progress.Say("the program is still running; stopping it, so its exit code is not checked");
        if (Program.Waits is { StalledAt: null } waits)
        {
            // These records follow any replay, and show whether the program has reached the end of its input.
            await Feed!.SendToAllAsync(_stage!, isWarmUp: false);
            await waits.UntilDrainedAsync(limits, token);
            token.ThrowIfCancellationRequested();
        }

        await _end.CancelAsync();
        await Task.WhenAll(_reading, _supervising);
        await Program.StopAllAsync();
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(TimeSpan.FromMinutes(1));
        if (Feed is not null && !await Feed.ReadOutputAsync(_stage!.Library.Connection, stopsAtEnd: true, limit.Token))
        {
            token.ThrowIfCancellationRequested();
            throw new ClusterException($"cannot read {options.Pipeline!.Output} to its end; see the brokers' logs");
        }
    }

    public RunFacts AddResults(RunFacts facts, History history, string folder)
    {
        IReadOnlyList<FaultWindow> faults = FaultWindows.Of(history);
        ProgramChecks results = new(options, Program.Traffic, faults);
        List<RunCheck> checks = [.. results.OfExits(Program.Exits, limits), results.Untested];
        if (Feed is not null && options.HasAimedFaults)
            checks.AddRange(results.Stalled(Program.Waits!.StalledAt), results.Abandoned);
        if (Feed is not null)
            checks.Add(ProgramChecks.TooSlow(Program.Waits!.Omitted));
        if (options.MustExit)
            checks.Add(new("program-stuck", "The program did not exit in time", _isStuck ? 1 : 0, []));
        string name = Path.GetFileName(options.Command[0]);
        facts = facts with
        {
            Workload = name,
            Program = name,
            OptionalFaults = OptionalFaults,
            Exercises = [.. results.Exercises(facts.Faults), .. facts.Exercises ?? []],
        };
        if (Feed is null)
            return facts with { Checks = [.. checks, .. facts.Checks ?? []] };

        RecordAudit audit = new(Feed.Ledger, faults, limits, Program.Waits!.LossCutoff);
        audit.WriteCsv(Path.Combine(folder, ReportFolder.RecordsName));
        return facts with
        {
            Checks = [.. audit.Checks, .. checks, .. facts.Checks ?? []],
            Fed = Feed.Ledger.Fed,
            Delays = audit.Delays,
        };
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_reading, _supervising);
        Program.Dispose();
        _end.Dispose();
    }

    private async Task WarmUpAsync(RecordFeed feed, Stage stage, CancellationToken token)
    {
        (string input, string output, _) = options.Pipeline!;
        progress.Say($"waiting until records of every partition of {input} reach {output}");
        (int delivered, int silentRounds) = (0, 0);
        for (long started = Stopwatch.GetTimestamp(); !feed.Ledger.IsWarm; await Task.Delay(WarmUpInterval, token))
        {
            if (Program.Exits is [var exit, ..])
                throw new ClusterException($"the program exited with code {exit.Code} before any fault; {exit.Output}");
            if (feed.Ledger is { Delivered: 0, Unexpected: > MaxUnexpected })
            {
                throw new ClusterException("the output has no id that was fed; check --id and --template. "
                    + $"The first record is {feed.Ledger.UnexpectedExamples[0]}");
            }

            if (Stopwatch.GetElapsedTime(started) > options.IdleTimeout)
            {
                throw new ClusterException(
                    $"after {Text.Of(options.IdleTimeout)}, only {feed.Ledger.Delivered} of {feed.Ledger.Fed} records "
                    + $"have reached {output}. The program must connect to $BROKER_BOOTSTRAP and read every partition "
                    + $"of {input}; if it starts slowly, raise --idle-timeout. "
                    + $"Its log: {LaunchedProcess.Tail(Program.LogOf(1))}");
            }

            // The rate rises while a connected program is silent, because it may be waiting for a full batch.
            bool isSilent = Program.Traffic.Active is not null && feed.Ledger.Delivered == delivered;
            (delivered, silentRounds) = (feed.Ledger.Delivered, isSilent ? silentRounds + 1 : 0);
            await feed.SendToAllAsync(stage, isWarmUp: true, Math.Clamp(silentRounds / 2, 1, MaxWarmUpBatch));
        }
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
            if (exits.Length > 0 && await Deadline.SleepAsync(RestartDelay, _end.Token))
                Array.ForEach(exits, exit => Program.Start(exit.Instance));
        }
    }
}
