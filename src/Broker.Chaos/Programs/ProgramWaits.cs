using Broker.Chaos.Clusters;
using Broker.Chaos.Programs.Traffic;
using Broker.Chaos.Reports;
using Broker.Chaos.Scenarios;

namespace Broker.Chaos.Programs;

/// <summary>
/// Waits for a program that is fed records. Progress does not extend the limit of a wait. Reaching it proves
/// nothing against the program, unlike the idle timeout.
/// </summary>
/// <param name="clock">The history's clock.</param>
/// <param name="report">Prints a line of progress.</param>
internal sealed class ProgramWaits(ProgramOptions options, RecordLedger ledger, Func<long> clock, Action<string> report)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Replaces the idle timeout at the end of a run that a loss has already failed.</summary>
    private static readonly TimeSpan IdleAfterLoss = TimeSpan.FromSeconds(5);

    private bool _hasWaitedForCommit;
    private long? _firstBlockedAt;

    private enum Result
    {
        Ended,
        Idle,
        TooSlow,
    }

    /// <summary>Skips the remaining faults.</summary>
    public Action EndFaults { get; set; } = () => { };

    /// <inheritdoc cref="RecordFeed.ConfirmAsync"/>
    public Func<int?, CancellationToken, Task> Confirm { get; init; } = (_, _) => Task.CompletedTask;

    /// <summary>Whether a command of the user has failed, which ends the waits around faults.</summary>
    public Func<bool> HasFailed { get; init; } = () => false;

    /// <summary>Whether the results can still be trusted. They can if only the input has failed.</summary>
    public Func<bool> CanReadResults { get; init; } = () => true;

    /// <summary>False for a program that may never commit, such as a producer.</summary>
    public Func<bool> ExpectsCommits { get; init; } = () => true;

    /// <inheritdoc cref="LaunchedProcess.CpuWait"/>
    public Func<TimeSpan> CpuWait { get; init; } = () => TimeSpan.Zero;

    /// <summary>False if an overtaken record may just be in the backlog of another partition or worker.</summary>
    public bool IsOrdered { get; init; } = true;

    /// <summary>The start of the wait in which the program did not resume, if there was one.</summary>
    public long? StalledAt { get; set; }

    /// <summary>What the run left out because the program was too slow, or null.</summary>
    public string? Omitted { get; private set; }

    /// <summary>Set if the run ended while the program was working: only records overtaken by then are lost.</summary>
    public long? LossCutoff { get; private set; }

    /// <inheritdoc cref="RecordLedger.Delivered"/>
    public int Delivered => ledger.Delivered;

    public long Now => clock();

    /// <summary>When a fault last began or ceased to block the program; 0 if none has.</summary>
    public long UnblockedAt { get; private set; }

    /// <summary>The limit for a program that is working, or waiting for a CPU.</summary>
    public TimeSpan CatchUpTimeout => 3 * options.IdleTimeout;

    public IdleLimit NewIdleLimit() => new(options.IdleTimeout, CpuWait);

    /// <inheritdoc cref="RecordLedger.SetBlocked"/>
    public void SetBlocked(bool isBlocked)
    {
        ledger.SetBlocked(isBlocked, UnblockedAt = clock());
        _firstBlockedAt ??= UnblockedAt;
    }

    /// <summary>The <see cref="LossCutoff"/> of a run in which a command has failed.</summary>
    /// <param name="resultsReadAt">When the results were last read; null if they were readable until the end.</param>
    public long CutoffAfterFailure(Objectives limits, long? resultsReadAt)
    {
        if (resultsReadAt is not { } readAt)
            return LossCutoff ?? long.MaxValue;
        if (!IsOrdered || limits.MaxReordered > 0)
            return -1;

        // An outage delays retries, so the idle timeout must have passed after it or before it.
        long idle = (long)options.IdleTimeout.TotalNanoseconds;
        return (UnblockedAt > readAt - idle ? Math.Min(readAt, _firstBlockedAt ?? readAt) : readAt) - idle;
    }

    public Task UntilResumedAsync(CancellationToken token) => UntilResumedAsync(TimeSpan.Zero, token);

    /// <summary>Waits until a new record of every partition has come out. Ends the faults if none does.</summary>
    /// <param name="delay">The idle timeout starts after this time.</param>
    public async Task UntilResumedAsync(TimeSpan delay, CancellationToken token)
    {
        (int fed, long since) = (ledger.Fed, clock());
        Result result =
            await WaitAsync(_ => ledger.HasPassed(fed) || HasFailed(), CatchUpTimeout + delay, delay, token);
        if (result == Result.Ended)
            return;
        await Confirm(fed, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!options.HasAimedFaults || token.IsCancellationRequested || HasFailed() || ledger.HasPassed(fed))
            return;
        if (result == Result.Idle)
            StalledAt = since;
        else
            Omitted = $"the faults ended early, because a backlog took more than {Text.Of(CatchUpTimeout)}";
        report($"the program {(result == Result.Idle ? "has stalled" : "is too slow")}; skipping the remaining faults");
        EndFaults();
    }

    /// <summary>Waits once for the first commit, which shows the interval of a program's commit timer.</summary>
    public async Task UntilCommittedAsync(ProgramTraffic traffic, CancellationToken token)
    {
        bool HasCommitted() => (traffic.Seen & (Moment.Commit | Moment.TransactionOffsets)) != 0;
        if (_hasWaitedForCommit || HasCommitted() || !ExpectsCommits())
            return;
        _hasWaitedForCommit = true;
        report($"waiting up to {Text.Of(options.IdleTimeout)} for the program's first commit");
        await WaitAsync(_ => HasCommitted() || HasFailed(), options.IdleTimeout, TimeSpan.Zero, token);
    }

    /// <summary>After the feed has ended: waits until each record has come out or is lost.</summary>
    public async Task UntilDrainedAsync(Objectives limits, CancellationToken token)
    {
        // A program that may reorder records can also retry one much later. An outage delays retries too.
        long Cutoff() => limits.MaxReordered > 0 || (UnblockedAt > 0 && Since(UnblockedAt) < options.IdleTimeout)
            ? -1
            : clock() - (long)options.IdleTimeout.TotalNanoseconds;
        bool IsDecided(TimeSpan idle) => ledger.CountOvertaken(Cutoff()) is var lost
            && (ledger.Missing == (IsOrdered ? lost : 0) || (idle > IdleAfterLoss && lost > limits.MaxLost));

        // Unless the feed is throttled, a correct program may have any backlog. The input has ended, so it is finite.
        TimeSpan limit = options.IsAccelerated ? CatchUpTimeout : TimeSpan.MaxValue;
        report($"waiting for the remaining output, until {Text.Of(options.IdleTimeout)} pass without any");
        if (await WaitAsync(IsDecided, limit, TimeSpan.Zero, token) != Result.TooSlow)
            return;
        LossCutoff = IsOrdered ? Cutoff() : -1;
        Omitted = $"{Text.Of(ledger.Missing)} records had not come out {Text.Of(limit)} after the input ended";
    }

    /// <summary>Waits until the redriven jobs have results, or one of them has failed again.</summary>
    public Task UntilRedrivenAsync(CancellationToken token) =>
        WaitAsync(_ => !ledger.AwaitsRedriven, CatchUpTimeout, TimeSpan.Zero, token);

    private TimeSpan Since(long time) => TimeSpan.FromTicks((clock() - time) / TimeSpan.NanosecondsPerTick);

    /// <param name="condition">Gets the time for which the program has been idle.</param>
    private async Task<Result> WaitAsync(
        Func<TimeSpan, bool> condition, TimeSpan limit, TimeSpan delay, CancellationToken token)
    {
        // Records fed after the wait began are not progress, or they would hide one stuck partition.
        (int fed, long started) = (ledger.Fed, clock());
        (int done, long active) = (0, started);
        IdleLimit idleLimit = NewIdleLimit();
        do
        {
            if (ledger.ProgressUpTo(fed) is var now && now > done)
                (done, active) = (now, clock());
            TimeSpan idle = Since(active);
            if (condition(idle) || !CanReadResults())
                break;
            if (idleLimit.IsReachedAfter(idle) && Since(started) >= options.IdleTimeout + delay)
                return Result.Idle;
            if (Since(started) >= limit)
                return Result.TooSlow;
        }
        while (await Deadline.SleepAsync(PollInterval, token));

        return Result.Ended;
    }
}
