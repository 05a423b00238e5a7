using Broker.Chaos.Clusters;
using Broker.Chaos.Programs.Traffic;

namespace Broker.Chaos.Programs.Aimed;

/// <summary>
/// An outage that outlasts timeouts of up to a minute. A program with output cannot write, but keeps its group session:
/// a rebalance would rewind it, and hide a write that it gave up. Any other program loses its connections throughout.
/// </summary>
internal sealed class LongOutage : AimedFault
{
    public const string FaultName = "long-outage";

    /// <summary>A commit timer that fires in this first period may cover only earlier output.</summary>
    private static readonly TimeSpan Lead = TimeSpan.FromSeconds(6);

    /// <summary>A program with output is disconnected after timeouts of 30 s, for less than Kafka's session.</summary>
    private static readonly TimeSpan DisconnectAfter = TimeSpan.FromSeconds(33);

    private static readonly TimeSpan DisconnectFor = TimeSpan.FromSeconds(20);

    private Func<Task> _end = () => Task.CompletedTask;

    public override string Name => FaultName;

    public override string Description => "the program cannot write or connect for longer than its own timeouts";

    public override string Requirement => "connect";

    public override bool BlocksWrites => true;

    public override TimeSpan? UsualDuration => TimeSpan.FromSeconds(65);

    /// <summary>A client with exponential backoff retries rarely by now.</summary>
    protected override TimeSpan ResumeDelay => TimeSpan.FromSeconds(30);

    protected override Moment Moments => Moment.Output;

    public override bool AppliesTo(ProgramTraffic traffic) => traffic.Active is not null;

    protected override Task<string?> InjectAsync(UserProgram program, Random dice)
    {
        if (!AppliesTo(program.Traffic))
            return Task.FromResult<string?>(null);
        bool writes = base.AppliesTo(program.Traffic) && program.Options.Pipeline is not { Output: null };
        CancellationTokenSource end = new();
        program.Waits?.SetBlocked(true);
        Task outage = writes
            ? RejectWritesAsync(program, end.Token)
            : DisconnectAsync(program, Timeout.InfiniteTimeSpan, end.Token);
        _end = async () =>
        {
            await end.CancelAsync();
            await outage;
            end.Dispose();
            program.Waits?.SetBlocked(false);
        };
        return Task.FromResult<string?>($"the program could not {(writes ? "write" : "connect")}");
    }

    protected override Task HealAsync(UserProgram program) =>
        Interlocked.Exchange(ref _end, () => Task.CompletedTask)();

    private static async Task DisconnectAsync(UserProgram program, TimeSpan time, CancellationToken until)
    {
        using (program.Traffic.Interrupt())
            await Deadline.SleepAsync(time, until);
    }

    private async Task RejectWritesAsync(UserProgram program, CancellationToken until)
    {
        program.Traffic.OnOutput = RejectedWrite.Reject;
        await Deadline.SleepAsync(Lead, until);
        Task<int?> committing = FindSenderAsync(Moment.CommitStored);
        bool onlyWrites = program.Traffic.Work.Received == 0;
        bool reconnects = onlyWrites || program.Traffic.Sessions.Groups.Length > 0;
        if (await Deadline.SleepAsync(DisconnectAfter - Lead, until))
            await DisconnectAsync(program, reconnects ? DisconnectFor : Timeout.InfiniteTimeSpan, until);

        // The commits of a producer are in its database, so it is killed if it is still retrying.
        int? retrying = onlyWrites ? await FindSenderAsync(Moment.Output) : null;
        await Deadline.SleepAsync(Timeout.InfiniteTimeSpan, until);

        // Its output may exist only in memory now. Other instances keep running, because a restart would hide a stall.
        if ((await committing ?? retrying) is { } instance && program.Waits is not null)
            await StopAsync(program, instance, kills: true);
        program.Traffic.OnOutput = null;

        async Task<int?> FindSenderAsync(Moment moment)
        {
            using Trap trap = program.Traffic.Hold(moment);
            return (await trap.WaitAsync(Timeout.InfiniteTimeSpan, until))?.Instance;
        }
    }
}
