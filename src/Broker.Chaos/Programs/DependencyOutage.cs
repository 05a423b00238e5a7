using Broker.Chaos.Clusters;

namespace Broker.Chaos.Programs;

/// <summary>Stops the program's <see cref="Dependency"/>. It has had an effect if the results paused.</summary>
internal sealed class DependencyOutage : ProgramFault
{
    public const string FaultName = "dependency-outage";

    /// <summary>Results of earlier work can appear for this long, because commands are polled.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(2);

    private int? _delivered;
    private string? _effect;

    public override string Name => FaultName;

    public override string Description => "--stop-dependency, then --start-dependency";

    public override bool BlocksWrites => true;

    public override TimeSpan? UsualDuration => TimeSpan.FromSeconds(3);

    public override string? Effect => _effect;

    protected override async Task<string?> InjectAsync(UserProgram program, Random dice)
    {
        (_effect, _delivered) = (null, null);
        program.Waits!.SetBlocked(true);
        if (!await program.Dependency!.StopAsync())
            return null;
        await Deadline.SleepAsync(Settling, program.Ended);
        _delivered = program.Waits.Delivered;
        return "the dependency was stopped";
    }

    protected override async Task HealAsync(UserProgram program)
    {
        if (_delivered == program.Waits!.Delivered)
            _effect = "the program had no result while its dependency was stopped";
        await program.Dependency!.StartAsync();
        program.Waits.SetBlocked(false);
    }
}
