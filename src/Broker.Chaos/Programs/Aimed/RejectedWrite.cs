using Broker.Chaos.Clusters;
using Broker.Chaos.Programs.Traffic;

namespace Broker.Chaos.Programs.Aimed;

/// <summary>
/// Fails writes with the temporary error of their protocol. At first only one write fails, which later ones
/// can overtake. Then all fail, which exhausts a few retries or a short delivery timeout.
/// </summary>
internal sealed class RejectedWrite : AimedFault
{
    /// <summary>The first write is held for this long, so that a pipelining producer sends more.</summary>
    private static readonly TimeSpan Overlap = TimeSpan.FromMilliseconds(300);

    public override string Name => "rejected-write";

    public override string Description => "the program's writes fail with NOT_ENOUGH_REPLICAS, a nack or status 503";

    public override string Requirement => "write";

    public override bool BlocksWrites => true;

    public override TimeSpan? UsualDuration => TimeSpan.FromSeconds(7);

    protected override Moment Moments => Moment.Output;

    public static void Reject(Exchange exchange) => exchange.Reject();

    protected override async Task<string?> InjectAsync(UserProgram program, Random dice)
    {
        using (Trap trap = program.Traffic.Hold(Moments, isOnce: true))
        {
            if (await WaitForAsync(trap, program) is not { } held)
                return null;
            Reject(held);
            await Deadline.SleepAsync(Overlap, program.Ended);
        }

        await Deadline.SleepAsync(Overlap, program.Ended);
        program.Traffic.OnOutput = Reject;
        return "the program's writes were rejected";
    }

    protected override Task HealAsync(UserProgram program)
    {
        program.Traffic.OnOutput = null;
        return Task.CompletedTask;
    }
}
