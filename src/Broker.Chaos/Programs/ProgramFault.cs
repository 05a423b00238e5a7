using Broker.Chaos.Clusters;
using Broker.Chaos.Faults;

namespace Broker.Chaos.Programs;

/// <summary>A fault of one instance of the program under test.</summary>
internal abstract class ProgramFault : Fault
{
    private int? _instance;

    public override IReadOnlyList<Aim> Aims { get; } = [Aim.Program];

    public override bool IsAlone => true;

    public override async Task<string> BeginAsync(Rig rig, IReadOnlyList<Node> victims, Random dice)
    {
        int instance = dice.Next(rig.Program!.Instances) + 1;
        _instance = await InjectAsync(rig.Program, instance) ? instance : null;
        return _instance is null ? NoEffect : $"instance {instance}";
    }

    public override async Task EndAsync(Rig rig)
    {
        if (_instance is not { } instance)
            return;
        _instance = null;
        Heal(rig.Program!, instance);
        await rig.Program!.WaitUntilResumedAsync();
    }

    /// <returns>False if the instance was not running.</returns>
    protected abstract Task<bool> InjectAsync(UserProgram program, int instance);

    protected virtual void Heal(UserProgram program, int instance) => program.Start(instance);
}

internal sealed class ProgramKill : ProgramFault
{
    public override string Name => "program-kill";

    public override string Description => "SIGKILL to the program, then a restart";

    protected override Task<bool> InjectAsync(UserProgram program, int instance) => program.EndAsync(instance, true);
}

internal sealed class ProgramRestart : ProgramFault
{
    public override string Name => "program-restart";

    public override string Description => "SIGTERM to the program, then a restart";

    protected override Task<bool> InjectAsync(UserProgram program, int instance) => program.EndAsync(instance, false);
}

internal sealed class ProgramPause : ProgramFault
{
    public override string Name => "program-pause";

    public override string Description => "SIGSTOP to the program, then SIGCONT";

    protected override Task<bool> InjectAsync(UserProgram program, int instance)
    {
        LaunchedProcess? process = program.Find(instance);
        process?.Pause();
        return Task.FromResult(process is not null);
    }

    protected override void Heal(UserProgram program, int instance) => program.Find(instance)?.Resume();
}
