using Broker.Chaos.Clusters;
using Broker.Chaos.Programs.Traffic;

namespace Broker.Chaos.Programs.Aimed;

/// <summary>
/// Holds back all output, and kills the program after its next commit. A commit that covers undelivered output then
/// loses it. A program that waits for the output instead is killed after the commit that it made before.
/// Output to a database cannot be held back, so such a program gets a backlog and is stopped when it sends a commit.
/// </summary>
internal sealed class CrashAfterCommit : AimedFault
{
    /// <summary>A commit in this first period may cover only output that was delivered earlier.</summary>
    private static readonly TimeSpan Lead = TimeSpan.FromSeconds(1);

    /// <summary>Kafka's default <c>auto.commit.interval.ms</c>.</summary>
    private static readonly TimeSpan AutoCommitInterval = TimeSpan.FromSeconds(5);

    /// <summary>A backlog is released this long before a commit timer is due.</summary>
    private static readonly TimeSpan BacklogLead = TimeSpan.FromMilliseconds(150);

    public override string Name => "crash-after-commit";

    public override string Description => "SIGKILL to the program just after a commit, while its output is delayed";

    public override string Requirement => "receive, write or commit";

    public override bool BlocksWrites => true;

    protected override Moment Moments => Moment.Output | Moment.Commit | Moment.Delivery;

    protected override Task<string?> InjectAsync(UserProgram program, Random dice) =>
        program.Traffic.Seen.HasFlag(Moment.Delivery) && program.Options.Pipeline is { Output: null }
            ? KillWithBacklogAsync(program)
            : KillWithOutputHeldAsync(program);

    private async Task<string?> KillWithOutputHeldAsync(UserProgram program)
    {
        using Trap output = program.Traffic.Hold(Moment.Output);
        await Deadline.SleepAsync(Lead, program.Ended);
        using Trap commit = program.Traffic.Hold(Moment.CommitStored | Moment.TransactionStored);
        TimeSpan interval = new[] { AutoCommitInterval, CommitIntervalOf(program) }.Max();
        Exchange? held = await commit.WaitAsync(interval + Lead, program.TimeUp);
        if (held is null && !program.TimeUp.IsCancellationRequested)
            held = await WaitForAsync(output, program);
        return await KillAsync(program, held);
    }

    private async Task<string?> KillWithBacklogAsync(UserProgram program)
    {
        ProgramTraffic traffic = program.Traffic;
        (Moment sent, Moment stored) = traffic.Seen.HasFlag(Moment.Commit) ? (Moment.Commit, Moment.CommitStored)
            : traffic.Seen.HasFlag(Moment.TransactionCommit) ? (Moment.TransactionCommit, Moment.TransactionStored)
            : (Moment.Delivered, Moment.Delivered);
        using Trap backlog = await BuildBacklogAsync(program);

        // The pause keeps the program from finishing its work while the broker stores the commit.
        LaunchedProcess? paused = null;
        using Trap commit = traffic.Hold(sent, isOnce: true, held => (paused = program.Find(held.Instance))?.Pause());
        try
        {
            backlog.Dispose();
            if (await WaitForAsync(commit, program) is not { } held)
                return null;
            using Trap response = traffic.Hold(stored);
            commit.Dispose();
            if (!held.Moment.HasFlag(stored))
                await response.WaitAsync(AutoCommitInterval, program.Ended);
            return await StopAsync(program, held.Instance, kills: true) is { } effect
                ? $"{effect} just after its {held.Name}"
                : null;
        }
        finally
        {
            commit.Dispose();
            paused?.Resume();
        }
    }

    /// <summary>Returns a trap that holds the delivery of a backlog, shortly before the next commit is due.</summary>
    private async Task<Trap> BuildBacklogAsync(UserProgram program)
    {
        if (CommitIntervalOf(program) > Lead / 2)
        {
            using Trap commit = program.Traffic.Hold(Moment.CommitStored);
            await WaitForAsync(commit, program);
        }

        TimeSpan due = CommitIntervalOf(program) > Lead / 2 ? CommitIntervalOf(program) - BacklogLead : Lead;
        TimeSpan hold = new[] { due, AutoCommitInterval }.Min();
        await Deadline.SleepAsync(due - hold, program.TimeUp);

        // The held delivery is small, because it was fetched before the backlog grew. The next one is large.
        using Trap first = program.Traffic.Hold(Moment.Delivery);
        await Deadline.SleepAsync(hold, program.TimeUp);
        Trap next = program.Traffic.Hold(Moment.Delivery);
        first.Dispose();
        await next.WaitAsync(BacklogLead, program.TimeUp);
        return next;
    }
}
