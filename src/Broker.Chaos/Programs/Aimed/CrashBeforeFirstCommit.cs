using Broker.Chaos.Histories;
using Broker.Chaos.Programs.Traffic;

namespace Broker.Chaos.Programs.Aimed;

/// <summary>
/// Kills a consumer that has read records but committed none of them, and feeds more while it is down. With
/// <c>auto.offset.reset=latest</c>, it skips those. The moment comes only once, so the fault is injected during the
/// warm-up and not by the schedule.
/// </summary>
internal sealed class CrashBeforeFirstCommit : AimedFault
{
    public const string FaultName = "crash-before-first-commit";

    private const Moment Membership = Moment.Rejoin | Moment.RebalanceNotice;

    public override string Name => FaultName;

    public override string Description => "at the start: SIGKILL to the program before its group's first commit";

    public override string Requirement => "join a consumer group";

    protected override Moment Moments => Membership;

    /// <summary>Runs the first part of the warm-up, and injects the fault if it applies.</summary>
    /// <param name="start">Starts the program.</param>
    public async Task InjectAtStartAsync(
        UserProgram program, Action start, WarmUp warmUp, RecordFeed feed, IRecorder history, CancellationToken token)
    {
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(token);
        Task<Trap?> holding = HoldCommitsAsync(program.Traffic, end.Token);
        try
        {
            start();
            await warmUp.RunAsync(() => holding.IsCompleted || feed.Ledger.IsWarm, token);
        }
        finally
        {
            await end.CancelAsync();
        }

        using Trap? commits = await holding;
        if (commits is null && program.Options.HasDefaultFaults)
            return;

        // A program that fails on its first record has a setup error, which the kill must not hide.
        await warmUp.RunAsync(() => commits is not { First: null } || feed.Ledger.Delivered > 0, token);
        Record(Functions.Start, "the program");
        if (commits is not null)
        {
            int[] instances = [.. Enumerable.Range(1, program.Options.Instances)];
            await Task.WhenAll(instances.Select(instance => program.EndAsync(instance, kills: true)));
            await Task.WhenAll(instances.Select(program.CleanUpAsync));
            commits.Dispose();
            await feed.SendToAllAsync(isWarmUp: false, 1, token);
            int fed = feed.Ledger.Fed;
            warmUp.NoteKill();
            Array.ForEach(instances, program.Start);
            await warmUp.RunAsync(() => feed.Ledger.HasPassed(fed), token);
            Record(Functions.Effect, "the program was killed before its first commit");
        }

        Record(Functions.Stop, "");

        void Record(string function, string text) =>
            history.Record(Operation.Nemesis, OperationType.Info, function + Name, new Told(text));
    }

    /// <summary>After the warm-up, the moment has passed.</summary>
    protected override Task<string?> InjectAsync(UserProgram program, Random dice) => Task.FromResult<string?>(null);

    /// <summary>
    /// Holds the commits that follow the first delivery to a group member. Earlier ones pass, because committing the
    /// position on assignment is a correct way to start at the latest offset.
    /// </summary>
    private static async Task<Trap?> HoldCommitsAsync(ProgramTraffic traffic, CancellationToken token)
    {
        using Trap join = traffic.Hold(Membership);
        await join.WaitAsync(Timeout.InfiniteTimeSpan, token);
        using Trap delivery = traffic.Hold(Moment.Delivery);
        join.Dispose();
        return await delivery.WaitAsync(Timeout.InfiniteTimeSpan, token) is null || join.First is null
            ? null
            : traffic.Hold(Moment.Commit | Moment.TransactionOffsets);
    }
}
