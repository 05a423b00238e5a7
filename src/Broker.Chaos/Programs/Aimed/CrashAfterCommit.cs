using System.Diagnostics;
using Broker.Chaos.Clusters;
using Broker.Chaos.Programs.Traffic;

namespace Broker.Chaos.Programs.Aimed;

/// <summary>
/// Holds back all output, and kills the program after its next commit. A commit that covers undelivered output then
/// loses it. A program that waits for the output instead is killed after the commit that it made before.
/// Output to a database cannot be held back, so such a program is killed during a <see cref="Backlog"/>.
/// </summary>
internal sealed class CrashAfterCommit : AimedFault
{
    private const int MaxKills = 3;

    /// <summary>A commit in this first period may cover only output that was delivered earlier.</summary>
    private static readonly TimeSpan Lead = TimeSpan.FromSeconds(1);

    /// <summary>Kafka's default <c>auto.commit.interval.ms</c>.</summary>
    private static readonly TimeSpan AutoCommitInterval = TimeSpan.FromSeconds(5);

    /// <summary>A kill with a backlog can fall between two records, so it is repeated within this time.</summary>
    private static readonly TimeSpan RepeatTime = TimeSpan.FromSeconds(20);

    public override string Name => "crash-after-commit";

    public override string Description => "SIGKILL to the program just after a commit, while its output is delayed";

    public override string Requirement => "receive, write or commit";

    public override bool BlocksWrites => true;

    protected override Moment Moments => Moment.Output | Moment.Commit | Moment.Delivery;

    protected override Task<string?> InjectAsync(UserProgram program, Random dice) =>
        program.Traffic.Seen.HasFlag(Moment.Delivery) && program.Options.Pipeline is { Output: null }
            ? KillWithBacklogAsync(program, dice)
            : KillWithOutputHeldAsync(program);

    private async Task<string?> KillWithOutputHeldAsync(UserProgram program)
    {
        using Trap output = program.Traffic.Hold(Moment.Output);
        await Deadline.SleepAsync(Lead, program.Ended);

        // A producer commits to its database, so this kill falls between its two writes.
        if (program.Traffic is { Consumes: false, Work.Received: 0 })
            return await KillAsync(program, await WaitForAsync(output, program));
        using Trap commit = program.Traffic.Hold(Moment.CommitStored | Moment.TransactionStored);
        TimeSpan interval = new[] { AutoCommitInterval, CommitIntervalOf(program) }.Max();
        Exchange? held = await commit.WaitAsync(interval + Lead, program.TimeUp);
        if (held is null && !program.TimeUp.IsCancellationRequested)
            held = await WaitForAsync(output, program);
        return await KillAsync(program, held);
    }

    private async Task<string?> KillWithBacklogAsync(UserProgram program, Random dice)
    {
        string? effect = null;
        long started = Stopwatch.GetTimestamp();
        for (int kills = 0; kills < MaxKills && Stopwatch.GetElapsedTime(started) < RepeatTime; kills++)
        {
            using Backlog backlog = new(program, dice, slowsDown: kills == 1);
            if (await backlog.PauseAtCommitAsync(trap => WaitForAsync(trap, program)) is not { } held
                || await StopAsync(program, held.Instance, kills: true) is not { } killed)
            {
                return effect;
            }

            effect = $"{killed} just after its {held.Name}";
            program.Start(held.Instance);
            await program.Waits!.UntilResumedAsync(program.Ended);
        }

        return program.Traffic.Seen.HasFlag(Moment.Output) ? await KillWithOutputHeldAsync(program) ?? effect : effect;
    }
}
