using Broker.Chaos.Clusters;
using Broker.Chaos.Programs.Traffic;

namespace Broker.Chaos.Programs.Aimed;

/// <summary>
/// Pauses an instance when it commits in the middle of a backlog, and lets the broker store that commit. If the commit
/// covers unfinished work, a kill then loses it. This needs no access to the program's output.
/// </summary>
/// <param name="slowsDown">
/// Whether to run the instance in short slices until its commit timer fires. That keeps a fast program busy, but lets
/// the pending call of a slow one finish.
/// </param>
internal sealed class Backlog(UserProgram program, Random dice, bool slowsDown) : IDisposable
{
    private const int MaxSlices = 20;
    private const int MaxWorkMs = 30;

    private static readonly TimeSpan MinHold = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(5);

    /// <summary>The backlog is released this long before a commit timer is due.</summary>
    private static readonly TimeSpan TimerLead = TimeSpan.FromMilliseconds(300);

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(2);

    private readonly Lock _gate = new();
    private readonly ProgramTraffic _traffic = program.Traffic;
    private LaunchedProcess? _process;
    private bool _isCaught;

    /// <param name="wait">Waits for a trap within the fault's time limit.</param>
    /// <returns>The commit, or a delivery if the program never commits. Null if none came.</returns>
    public async Task<Exchange?> PauseAtCommitAsync(Func<Trap, Task<Exchange?>> wait)
    {
        (Moment sent, Moment stored) = _traffic.Seen.HasFlag(Moment.Commit) ? (Moment.Commit, Moment.CommitStored)
            : _traffic.Seen.HasFlag(Moment.TransactionCommit) ? (Moment.TransactionCommit, Moment.TransactionStored)
            : (Moment.Delivered, Moment.Delivered);
        Exchange? last;
        using (Trap previous = _traffic.Hold(stored))
            last = await wait(previous);
        if (last is null)
            return null;

        _process = program.Find(last.Instance);
        TimeSpan interval = new[] { _traffic.CommitInterval, program.Options.IdleTimeout }.Min();
        bool hasTimer = interval > TimerLead + Step;
        await HoldDeliveriesAsync(hasTimer ? interval - TimerLead : MinHold);
        if (!hasTimer)
            await Deadline.SleepAsync(TimeSpan.FromMilliseconds(dice.Next(MaxWorkMs)), program.TimeUp);
        if (sent == Moment.Delivered)
            return program.TimeUp.IsCancellationRequested ? null : last;

        using Trap commit = _traffic.Hold(sent, isOnce: true, _ => Catch(), last.Instance);
        if (hasTimer && slowsDown)
            await SlowDownAsync(commit);
        if (await wait(commit) is not { } held)
            return null;
        using (Trap response = _traffic.Hold(stored, instance: held.Instance))
        {
            commit.Dispose();
            await response.WaitAsync(held.Moment.HasFlag(stored) ? TimeSpan.Zero : MaxHold, program.Ended);
        }

        // The other acknowledgements that it has already sent also reach the broker.
        await Deadline.SleepAsync(2 * Step, program.Ended);
        return held;
    }

    public void Dispose() => _process?.Resume();

    private async Task HoldDeliveriesAsync(TimeSpan until)
    {
        TimeSpan hold = new[] { until, MaxHold }.Min();
        await Deadline.SleepAsync(until - hold, program.TimeUp);

        // The held delivery is small, because it was fetched before the backlog grew. The next one is large.
        using Trap first = _traffic.Hold(Moment.Delivery);
        await Deadline.SleepAsync(hold, program.TimeUp);
        using Trap next = _traffic.Hold(Moment.Delivery);
        first.Dispose();
        await next.WaitAsync(Step, program.TimeUp);
    }

    private async Task SlowDownAsync(Trap commit)
    {
        for (int slice = 0; slice < MaxSlices && await commit.WaitAsync(Slice, program.TimeUp) is null; slice++)
        {
            _process?.Pause();
            await commit.WaitAsync(Step, program.TimeUp);
            lock (_gate)
            {
                if (!_isCaught)
                    _process?.Resume();
            }
        }
    }

    private void Catch()
    {
        lock (_gate)
        {
            _isCaught = true;
            _process?.Pause();
        }
    }
}
