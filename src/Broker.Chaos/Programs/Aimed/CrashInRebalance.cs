using Broker.Chaos.Programs.Traffic;

namespace Broker.Chaos.Programs.Aimed;

/// <summary>Revokes the program's partitions while its output is in flight, and kills it when it rejoins.</summary>
internal sealed class CrashInRebalance : AimedFault
{
    private static readonly TimeSpan OutputTimeout = TimeSpan.FromMilliseconds(200);

    /// <summary>After this time, the program is assumed to wait for its output before it rejoins.</summary>
    private static readonly TimeSpan OutputDelay = TimeSpan.FromSeconds(1.5);

    public override string Name => "crash-in-rebalance";

    public override string Description => "SIGKILL to the program when it rejoins its group in a rebalance";

    public override string Requirement => "join a consumer group";

    protected override Moment Moments => Moment.Rejoin | Moment.RebalanceNotice;

    protected override async Task<string?> InjectAsync(UserProgram program, Random dice)
    {
        using Trap notice = program.Traffic.Hold(Moments);
        using Trap rejoin = program.Traffic.Hold(Moment.Rejoin);
        await using ExtraMember member = new(program.Connection, program.Traffic.Sessions);

        // The time limit does not interrupt a rebalance, which could leave the extra member in the group.
        if (await WaitForAsync(notice, program, program.Ended) is null)
            return null;

        using Trap output = program.Traffic.Hold(Moment.Output);
        await output.WaitAsync(OutputTimeout, program.Ended);
        notice.Dispose();
        if (await rejoin.WaitAsync(OutputDelay, program.Ended) is null)
            output.Dispose();
        return await KillAsync(program, await WaitForAsync(rejoin, program, program.Ended));
    }
}
