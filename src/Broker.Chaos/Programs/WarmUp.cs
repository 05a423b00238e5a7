using System.Diagnostics;
using Broker.Chaos.Clusters;
using Broker.Chaos.Reports;
using Broker.Client;

namespace Broker.Chaos.Programs;

/// <summary>Feeds a starting program its first records, until results come out.</summary>
internal sealed class WarmUp(UserProgram program, RecordFeed feed, Func<long> clock, Action<string> report)
{
    private const int MaxUnexpected = 5;
    private const int MaxBatch = 16;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>A command may fail for this long without a notice, because the program is starting.</summary>
    private static readonly TimeSpan NoticeDelay = TimeSpan.FromSeconds(5);

    private readonly MissingOutput _missing = new(program.Options.Pipeline!, program.Traffic, feed.IsOrdered);
    private bool _hasReportedError;
    private long? _killedAt;

    /// <summary>Starts to restart the instances that exit.</summary>
    public required Action Supervise { get; init; }

    /// <summary>From now on, an exit or a stall is a finding about the program, and no longer a setup error.</summary>
    public void NoteKill()
    {
        _killedAt = clock();
        Supervise();
    }

    /// <exception cref="ClusterException">The program or a command does not work even without faults.</exception>
    public async Task RunAsync(Func<bool> isDone, CancellationToken token)
    {
        (int delivered, int silentRounds) = (0, 0);
        IdleLimit limit = program.Waits!.NewIdleLimit();
        for (long started = Stopwatch.GetTimestamp(); !isDone(); await Task.Delay(Interval, token))
        {
            await CheckAsync(Stopwatch.GetElapsedTime(started), limit, token);
            if (program.Waits.StalledAt is not null)
                return;

            // The rate rises while a connected program is silent, because it may be waiting for a full batch.
            bool isSilent = program.Traffic.Active is not null && feed.Ledger.Delivered == delivered;
            (delivered, silentRounds) = (feed.Ledger.Delivered, isSilent ? silentRounds + 1 : 0);
            await feed.SendToAllAsync(isWarmUp: true, Math.Clamp(silentRounds / 2, 1, MaxBatch), token);
        }

        feed.Results?.ThrowIfStale();
    }

    private async Task CheckAsync(TimeSpan elapsed, IdleLimit limit, CancellationToken token)
    {
        if (_killedAt is null && program.Exits is [var exit, ..])
        {
            throw new ClusterException(
                $"the program exited with code {exit.Code} while it was starting; {exit.Output}\n"
                + (_missing.HasReceived
                    ? $"It had received its input, so it may reject the input's form. {_missing.InputAdvice}."
                    : "If its input or output is a queue, pass --input-type queue or --output-type queue."));
        }

        feed.Results?.ThrowIfStale();
        if (feed.Ledger is { Delivered: 0, Unexpected: > MaxUnexpected })
        {
            throw new ClusterException("the output has no id that was fed; check --id and --template. "
                + $"The first record is {feed.Ledger.UnexpectedExamples[0]}");
        }

        bool isIdle = limit.IsReachedAfter(elapsed);
        bool isOver = isIdle || elapsed > program.Waits!.CatchUpTimeout;
        if (isOver && feed.LastError is null)
            await feed.ConfirmAsync(fed: null, token);
        bool hasWorked = feed.Ledger.Delivered > 0 || program.Exits.Count > 0;
        if (isIdle && _killedAt is not null && hasWorked && (feed.Failure ?? feed.LastError) is null)
            program.Waits!.StalledAt = _killedAt;
        else if (isOver || feed.Failure is not null)
            throw new ClusterException(feed.Failure ?? feed.LastError ?? await ExplainAsync(elapsed, token));
        if (!_hasReportedError && elapsed > NoticeDelay && feed.LastError is { } error)
        {
            _hasReportedError = true;
            report($"retrying, because {error.ReplaceLineEndings(" ")}");
        }
    }

    private async Task<string> ExplainAsync(TimeSpan elapsed, CancellationToken token)
    {
        await using BrokerClient client = BrokerClient.Create(program.Connection);
        string[] deadLetters = [];
        try
        {
            if (program.Traffic.Trail.HasRefusedJobs)
                deadLetters = await Destinations.ListDeadLetterTopicsAsync(client, token);
        }
        catch (BrokerException)
        {
            // The explanation holds without their names.
        }

        string remedy = feed.Expected?.Examples ?? _missing.Explain(feed.Ledger.Delivered, deadLetters);
        return $"after {Text.Of(elapsed)}, only {feed.Ledger.Delivered} of {feed.Ledger.Fed} "
            + $"records have reached {program.Options.Pipeline!.OutputName}. {remedy}. "
            + "If it starts slowly, raise --idle-timeout. "
            + (_killedAt is null ? "" : "It was killed once before its first commit. ")
            + $"Its log: {LaunchedProcess.Tail(program.LogOf(1))}";
    }
}
