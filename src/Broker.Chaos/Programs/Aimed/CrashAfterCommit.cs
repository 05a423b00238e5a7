using Broker.Chaos.Clusters;
using Broker.Chaos.Programs.Traffic;

namespace Broker.Chaos.Programs.Aimed;

/// <summary>
/// Holds back all output, and kills the program after its next commit. A commit that covers undelivered output then
/// loses it. A program that waits for the output instead is killed after the commit that it made before.
/// </summary>
internal sealed class CrashAfterCommit : AimedFault
{
    /// <summary>A commit in this first period may cover only output that was delivered earlier.</summary>
    private static readonly TimeSpan Lead = TimeSpan.FromSeconds(1);

    /// <summary>Kafka's default <c>auto.commit.interval.ms</c>.</summary>
    private static readonly TimeSpan AutoCommitInterval = TimeSpan.FromSeconds(5);

    public override string Name => "crash-after-commit";

    public override string Description => "SIGKILL to the program just after a commit, while its output is delayed";

    public override string Requirement => "write or commit";

    public override bool BlocksWrites => true;

    protected override Moment Moments => Moment.Output | Moment.Commit;

    protected override async Task<string?> InjectAsync(UserProgram program, Random dice)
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
}
