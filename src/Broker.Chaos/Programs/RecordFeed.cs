using System.Diagnostics;
using Broker.Chaos.Histories;
using Broker.Chaos.Programs.Inputs;
using Broker.Chaos.Programs.Outputs;
using Broker.Chaos.Programs.Traces;
using Broker.Chaos.Scenarios;
using Broker.Chaos.Workloads;
using Broker.Chaos.Workloads.Liveness;
using Broker.Client;
using Broker.Protocol.Records;

namespace Broker.Chaos.Programs;

/// <summary>
/// Connects the input and the results of a program to one ledger. Writes to an input topic are a workload like any
/// other, so a loss by the brokers is distinguished from one by the program. Other inputs cannot be read back, so a
/// separate topic then checks the brokers.
/// </summary>
/// <param name="input">Null unless the input is a topic or queue.</param>
/// <param name="folder">For the files of the user's commands.</param>
internal sealed class RecordFeed(
    ProgramOptions options, Objectives limits, Destination? input, ProgramEnvironment cluster, string folder,
    Func<long> clock) : IWorkload, IDisposable
{
    public const string BrokerCheckTopic = "chaos-broker-check";

    private const int MaxLastAttempts = 5;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BrokerCheckPause = TimeSpan.FromMilliseconds(200);

    private readonly Pipeline _pipeline = options.Pipeline!;
    private readonly KnownOffsets _known = new();
    private readonly List<IResultReader> _readers = [];
    private readonly List<UserCommand> _commands = [];
    private readonly List<IRecordSource> _sources = [];
    private Destination? _output;
    private UserCommand? _inputCommand;
    private string? _publishError;
    private string? _publishFailure;

    public string Name => "the input feed";

    public RecordLedger Ledger { get; } = new(options.Pipeline!.Feed is null ? input?.Partitions ?? 1 : 1)
    {
        AllowsLateStart = limits.AllowsLateStart,
    };

    /// <summary>Whether the run itself writes to a topic, so that the order of the input is known.</summary>
    public bool IsOrdered => input is { IsQueue: false } && _pipeline.Feed is null;

    public CommandResults? Results { get; private set; }

    public IReadOnlyList<UserCommand> Commands => _commands;

    /// <summary>Why the records cannot be checked, or null.</summary>
    public string? Failure => _commands.Find(command => command.Failure is not null)?.Failure ?? _publishFailure;

    /// <summary>A current error of the input or of a command, or null.</summary>
    public string? LastError => _commands.Find(command => command.LastError is not null)?.LastError ?? _publishError;

    public ExpectedRecords? Expected { get; private set; }

    /// <summary>Set if the run has both <c>--feed</c> and <c>--expected</c>.</summary>
    public FedRequests? Requests => Source as FedRequests;

    private IRecordSource Source => _sources[0];

    /// <summary>Call it before the program starts.</summary>
    public async Task OpenAsync(Stage stage, Destinations destinations, Destination? output, CancellationToken token)
    {
        for (int partition = 0; partition < input?.Partitions; partition++)
            stage.Keys.KeyOf(new(input.Topic, partition));
        _sources.Add(await OpenSourceAsync(stage, destinations, token));
        if (!IsOrdered)
        {
            int brokers = cluster.Http.Count;
            await stage.CreateTopicAsync(BrokerCheckTopic, brokers, token);
            _sources.Add(new SenderSource(
                new(brokers), clock, stage with { Pause = BrokerCheckPause }, throttles: false,
                () => new TopicSender(stage, BrokerCheckTopic, _known)));
        }

        _output = output;
        if (output is not null)
        {
            _readers.Add(new TopicReader(output, cluster.Connection, ReceiveAsync));
            return;
        }

        _readers.Add(Results = new(Ledger, clock, AddCommand("--results", _pipeline.Results!), _pipeline.Ids));
        await Results.RequireEmptyAsync(token);
    }

    // The topics must exist before the program starts, so OpenAsync has prepared everything.
    public Task PrepareAsync(Stage stage, CancellationToken token) => Task.CompletedTask;

    // A setup file can change the number of partitions, so the sources run their own clients.
    public Task PlayAsync(Stage stage, int client, CancellationToken until) =>
        client == 0 ? Task.WhenAll(_sources.Select(source => source.RunAsync(until))) : Task.CompletedTask;

    public Task ReadBackAsync(Stage stage, CancellationToken token) =>
        FinalReads.RunAsync(stage, _known.ToDictionary(), token);

    /// <inheritdoc cref="IRecordSource.SendToAllAsync"/>
    public Task SendToAllAsync(bool isWarmUp, int each, CancellationToken token) =>
        Source.SendToAllAsync(isWarmUp, each, token);

    /// <summary>These records follow any replay, and show whether the program reaches the end of its input.</summary>
    /// <returns>False if the program no longer saves requests.</returns>
    public async Task<bool> SendLastAsync(CancellationToken token)
    {
        int fed = Ledger.Fed;
        if (Expected is not null)
        {
            await AwaitNewRecordAsync(token);
            if (Failure is null && Requests is { } requests)
                await requests.UntilSavedAsync(options.IdleTimeout, token);
            return Requests is null || Failure is not null || Ledger.LastAcknowledged > fed;
        }

        for (int attempt = 0; attempt < MaxLastAttempts && Failure is null; attempt++)
        {
            await Task.Delay(attempt * RetryDelay, token);
            await SendToAllAsync(isWarmUp: false, 1, token);
            if (Ledger.LastAcknowledged > fed)
                return true;
        }

        await ConfirmAsync(fed, token);
        return true;
    }

    public Task ReadDeadLettersAsync(Destination topic, CancellationToken until) =>
        new TopicReader(topic, cluster.Connection, ReceiveDeadLetterAsync).RunAsync(until);

    /// <inheritdoc cref="IResultReader.RunAsync"/>
    public async Task ReadResultsAsync(CancellationToken until)
    {
        try
        {
            await Task.WhenAll(_readers.Select(reader => reader.RunAsync(until)));
        }
        catch (OperationCanceledException) when (until.IsCancellationRequested)
        {
            // FinishAsync reads the rest.
        }
    }

    /// <summary>Before a verdict on the program: sets <see cref="Failure"/> if a command is at fault instead.</summary>
    /// <param name="fed">If set, the input must have provided a record after this one.</param>
    public async Task ConfirmAsync(int? fed, CancellationToken token)
    {
        await ((Results?.Query ?? Expected?.Query)?.RequireAsync(token) ?? Task.CompletedTask);
        if (fed is null || Ledger.LastAcknowledged > fed || (Expected is not null && Ledger.Missing > 0))
            return;

        // The requests worked before the faults, so it is the program that no longer saves them.
        if (Requests is not null)
            return;
        _publishFailure ??= _publishError;
        _inputCommand?.GiveUp(Expected is null
            ? "sent no record within --idle-timeout"
            : "printed no new id within --idle-timeout; the program must keep creating records");
    }

    /// <inheritdoc cref="IResultReader.FinishAsync"/>
    public async Task FinishAsync(CancellationToken token)
    {
        await Task.WhenAll(_readers.Select(reader => reader.FinishAsync(token)));
        await (Expected?.FinishAsync(token) ?? Task.CompletedTask);
    }

    /// <summary>Takes the records that a failover has lost.</summary>
    public void LoseWithSite(IEnumerable<ConsumedRecord> rescued)
    {
        RecordIds ids = _pipeline.Ids;
        foreach (ConsumedRecord record in rescued.Where(each => each.Partition.Topic != BrokerCheckTopic))
        {
            (DeliveredRecord parts, string topic) = (RecordIds.PartsOf(record), record.Partition.Topic);
            if (topic == _output?.Topic)
                Ledger.LoseWithSite(ids.FindInTransit(parts), isResult: true);
            else if (!Probes.Owns(topic))
                Ledger.LoseWithSite(ids.FindInInput(parts), isResult: false);
        }
    }

    public void Dispose()
    {
        Expected?.Dispose();
        Results?.Dispose();
    }

    // The program creates its own records, so only a new one shows that it has survived the last fault.
    private async Task AwaitNewRecordAsync(CancellationToken token)
    {
        int fed = Ledger.Fed;
        await SendToAllAsync(isWarmUp: false, 1, token);
        for (long start = Stopwatch.GetTimestamp();
            Ledger.LastAcknowledged <= fed && Failure is null && Stopwatch.GetElapsedTime(start) < options.IdleTimeout;)
        {
            await Task.Delay(RetryDelay, token);
            await SendToAllAsync(isWarmUp: false, 1, token);
        }

        await ConfirmAsync(fed, token);
    }

    private async Task<IRecordSource> OpenSourceAsync(Stage stage, Destinations destinations, CancellationToken token)
    {
        if (_pipeline.Expected is { } expected)
        {
            Expected = new(Ledger, clock, _inputCommand = AddCommand("--expected", expected));
            await Expected.ListEarlierAsync(token);
            if (_pipeline.Feed is null)
                return Expected;
        }

        double pause = stage.Pause.TotalMilliseconds * Ledger.Partitions / options.Partitions;
        stage = stage with { Pause = TimeSpan.FromMilliseconds(Math.Max(1, pause)) };
        if (_pipeline.Feed is { } feed)
        {
            _inputCommand = AddCommand("--feed", feed);
            return Expected is null ? OpenFeed(Ledger, 0) : new FedRequests(Expected, _pipeline.Ids, limits, OpenFeed);
        }

        if (input is null)
        {
            string host = await destinations.VirtualHostOfAsync(_pipeline.Input!, token);
            return From(() => new ExchangeSender(_pipeline, host, cluster, error => _publishError = error)
            {
                HasRouted = () => Ledger.LastAcknowledged > 0,
            });
        }

        // A queue deletes finished jobs, which the history's checkers would report as lost writes.
        Stage unrecorded = stage with { Recorder = new Recorder(TimeProvider.System) };
        return input.IsQueue
            ? From(() => new TopicSender(unrecorded, input.Topic, new()))
            : From(() => new TopicSender(stage, input.Topic, _known));

        SenderSource From(Func<IRecordSender> open) => new(Ledger, clock, stage, options.IsAccelerated, open);

        IRecordSource OpenFeed(RecordLedger ledger, long offset) => _pipeline.FeedsEachRecord
            ? new SenderSource(
                ledger, clock, stage, options.IsAccelerated, () => new CommandSender(_inputCommand, offset))
            : new PipedSource(ledger, clock, _inputCommand, _pipeline.Ids, stage.Pause, options.IsAccelerated)
            {
                Offset = offset,
            };
    }

    private UserCommand AddCommand(string option, string script)
    {
        _commands.Add(new(option, cluster.Expand(script), folder, options.IdleTimeout)
        {
            Variables = cluster.Variables(options, folder),
            IsBlocked = () => Ledger.IsBlocked,
        });
        return _commands[^1];
    }

    private async Task ReceiveAsync(ConsumedRecord stored, CancellationToken token)
    {
        RecordIds ids = _pipeline.Ids;
        ConsumedRecord record =
            ids.Schemas is null ? stored : stored with { Value = await ids.Schemas.DecodeAsync(stored.Value, token) };
        if (Expected is not null && ids.FindText(RecordIds.PartsOf(record)) is { Length: > 0 } name)
        {
            Expected.Receive(name, clock());
            return;
        }

        int partition = IsOrdered ? record.Partition.Partition : RecordLedger.Unordered;
        long? id = Expected is null ? ids.Find(record) ?? ids.Find(stored) : null;
        Ledger.Receive(id, partition, clock(), () => RecordIds.Describe(record));
    }

    private Task ReceiveDeadLetterAsync(ConsumedRecord record, CancellationToken token)
    {
        // With --expected, the ledger holds the program's rows, and not its jobs.
        DeliveredRecord letter = RecordIds.PartsOf(record);
        bool isRejected = letter.Header(QueueHeaders.DeadLetterReason) == "rejected";
        long? id = _pipeline.Ids.FindInInput(letter);
        if (Expected is null)
            Ledger.DeadLetter(id, clock(), isRejected);
        Requests?.DeadLetter(id, clock());
        return Task.CompletedTask;
    }
}
