using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;

namespace Broker.Chaos.Programs;

/// <summary>A fault of the program under test. It ends when the program works again.</summary>
internal abstract class ProgramFault : Fault
{
    /// <summary>How long a supervisor takes to restart an instance.</summary>
    public static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    private string? _effect;
    private int? _stopped;

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Program];

    public override bool IsAlone => true;

    public override string? Effect => _effect;

    /// <summary>Whether writes fail for seconds, after which exiting without a commit is a correct reaction.</summary>
    public virtual bool BlocksWrites => false;

    /// <summary>Whether the fault must know how often the program commits.</summary>
    protected virtual bool NeedsCommit => false;

    /// <summary>How much longer than the idle timeout the program may take to resume.</summary>
    protected virtual TimeSpan ResumeDelay => TimeSpan.Zero;

    /// <summary>Called before each injection. A restart would hide a stall that an earlier fault has caused.</summary>
    public async Task WaitUntilReadyAsync(UserProgram program, CancellationToken until)
    {
        program.TimeUp = until;
        if (program is not { IsPaced: true, Waits: { } waits })
            return;
        await waits.UntilResumedAsync(until);
        if (NeedsCommit && !until.IsCancellationRequested)
            await waits.UntilCommittedAsync(program.Traffic, until);
    }

    public override bool FollowsSites => true;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        _effect = null;
        _effect = await InjectAsync(rig.Program!, dice);
        return _effect is null ? NoEffect : _stopped is { } instance ? $"instance {instance}" : "";
    }

    public override async Task EndAsync(Rig rig)
    {
        await HealAsync(rig.Program!);
        if (_stopped is { } instance)
            rig.Program!.Start(instance);
        _stopped = null;
        if (rig.Program!.Waits is { } waits)
            await waits.UntilResumedAsync(ResumeDelay, rig.Program.Ended);
    }

    /// <returns>The observed effect, or null if there was nothing to act on.</returns>
    protected abstract Task<string?> InjectAsync(UserProgram program, Random dice);

    protected virtual Task HealAsync(UserProgram program) => Task.CompletedTask;

    /// <summary>Ends an instance with SIGKILL or SIGTERM, until the fault ends.</summary>
    /// <returns>The effect, or null if the instance was not running.</returns>
    protected async Task<string?> StopAsync(UserProgram program, int instance, bool kills)
    {
        if (await program.EndAsync(instance, kills) is not { } how)
            return null;
        _stopped = instance;
        await program.CleanUpAsync(instance);
        return $"instance {instance} {how}";
    }
}

internal sealed class ProgramKill : ProgramFault
{
    public override string Name => "program-kill";

    public override string Description => "SIGKILL to the program, then a restart";

    public override TimeSpan? UsualDuration => RestartDelay;

    protected override Task<string?> InjectAsync(UserProgram program, Random dice) =>
        StopAsync(program, program.Choose(dice), kills: true);
}

internal sealed class ProgramRestart : ProgramFault
{
    public override string Name => "program-restart";

    public override string Description => "SIGTERM to the program, then a restart";

    public override TimeSpan? UsualDuration => RestartDelay;

    protected override Task<string?> InjectAsync(UserProgram program, Random dice) =>
        StopAsync(program, program.Choose(dice), kills: false);
}

internal sealed class ProgramPause : ProgramFault
{
    private static readonly TimeSpan SignalTimeout = TimeSpan.FromSeconds(30);

    private LaunchedProcess? _process;

    public override string Name => "program-pause";

    public override string Description => "SIGSTOP to the program, then SIGCONT";

    protected override async Task<string?> InjectAsync(UserProgram program, Random dice)
    {
        int instance = program.Choose(dice);
        if ((_process = program.Find(instance)) is not { } process)
            return null;
        process.Pause();
        await Deadline.UntilAsync(
            $"instance {instance} to pause",
            SignalTimeout,
            () => Task.FromResult(process.IsPaused || !process.IsRunning),
            CancellationToken.None);
        return process.IsRunning ? $"instance {instance} was paused" : null;
    }

    protected override Task HealAsync(UserProgram program)
    {
        _process?.Resume();
        return Task.CompletedTask;
    }
}
