using Broker.Chaos.Clusters;
using Broker.Chaos.Programs.Traffic;

namespace Broker.Chaos.Programs.Aimed;

/// <summary>A program that exits without waiting for its acknowledgements loses the delayed output.</summary>
internal sealed class SlowShutdown : AimedFault
{
    private static readonly TimeSpan Lead = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan OutputDelay = TimeSpan.FromSeconds(2);

    public override string Name => "slow-shutdown";

    public override string Description => "SIGTERM to the program while its output is delayed";

    public override string Requirement => "write";

    protected override Moment Moments => Moment.Output;

    protected override async Task<string?> InjectAsync(UserProgram program, Random dice)
    {
        using Trap output = program.Traffic.Hold(Moments);
        int instance = (await output.WaitAsync(Lead, program.Ended))?.Instance ?? program.Choose(dice);
        Task<string?> stopping = StopAsync(program, instance, kills: false);
        await Task.WhenAny(stopping, Deadline.SleepAsync(OutputDelay, program.Ended));
        output.Dispose();
        return await stopping;
    }
}
