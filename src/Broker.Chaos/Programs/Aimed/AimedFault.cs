using Broker.Chaos.Faults;
using Broker.Chaos.Programs.Traffic;

namespace Broker.Chaos.Programs.Aimed;

/// <summary>A fault that waits for a moment in the program's traffic, and strikes while it holds the message.</summary>
internal abstract class AimedFault : ProgramFault
{
    /// <summary>How long a fault waits for its moment, unless the program commits more rarely.</summary>
    private static readonly TimeSpan MomentTimeout = TimeSpan.FromSeconds(15);

    public override TimeSpan? UsualDuration => TimeSpan.Zero;

    /// <summary>What the program must do for the fault to apply, such as "commit transactions".</summary>
    public abstract string Requirement { get; }

    /// <summary>The fault applies to a program that has reached any of these.</summary>
    protected abstract Moment Moments { get; }

    protected override bool NeedsCommit => (Moments & (Moment.Commit | Moment.CommitStored)) != 0;

    /// <summary>Whether the program has met the <see cref="Requirement"/> so far.</summary>
    public virtual bool AppliesTo(ProgramTraffic traffic) => (traffic.Seen & Moments) != 0;

    public override bool IsSkipped(Rig rig) => rig.Program!.Options.HasDefaultFaults && !AppliesTo(rig.Program.Traffic);

    /// <summary>Limited by the idle timeout, so that a program cannot prolong a fault indefinitely.</summary>
    protected static TimeSpan CommitIntervalOf(UserProgram program) =>
        new[] { program.Traffic.CommitInterval, program.Options.IdleTimeout }.Min();

    /// <param name="until">Replaces <see cref="UserProgram.TimeUp"/>.</param>
    /// <returns>Null if the moment did not come.</returns>
    protected Task<Exchange?> WaitForAsync(Trap trap, UserProgram program, CancellationToken? until = null)
    {
        // A commit in a rebalance or a shutdown makes the last interval shorter than the program's timer.
        bool expectsCommit = NeedsCommit && program.Traffic.Seen.HasFlag(Moment.Commit);
        TimeSpan interval = expectsCommit ? program.Options.IdleTimeout : CommitIntervalOf(program);
        return trap.WaitAsync(MomentTimeout + interval, until ?? program.TimeUp);
    }

    /// <summary>Kills the sender of a held message, which is then never delivered.</summary>
    protected async Task<string?> KillAsync(UserProgram program, Exchange? held) =>
        held is not null && await StopAsync(program, held.Instance, kills: true) is { } effect
            ? $"{effect} with its {held.Name} in flight"
            : null;
}
