using Broker.Chaos.Programs.Traffic;

namespace Broker.Chaos.Programs.Aimed;

internal sealed class LostAck : AimedFault
{
    public override string Name => "lost-ack";

    public override string Description => "a write and a commit of the program are stored, but lose their responses";

    public override string Requirement => "commit, or write with acknowledgements";

    protected override Moment Moments => Moment.OutputStored | Moment.CommitStored | Moment.TransactionStored;

    protected override async Task<string?> InjectAsync(UserProgram program, Random dice)
    {
        List<string> lost = [];
        Moment wanted = AppliesTo(program.Traffic) ? Moments & program.Traffic.Seen : Moments;

        // An AMQP acknowledgement has no response, so the acknowledgement itself is lost.
        if (program.Traffic.Seen.HasFlag(Moment.OneWayCommit))
            wanted = (wanted & ~Moment.CommitStored) | Moment.OneWayCommit;
        while (wanted != Moment.None)
        {
            using Trap trap = program.Traffic.Hold(wanted, isOnce: true);
            if (await WaitForAsync(trap, program) is not { } held)
                break;
            held.IsDropped = true;
            wanted &= ~held.Moment;
            lost.Add(held.Name);
        }

        return lost.Count == 0 ? null : $"the program lost its {string.Join(" and its ", lost)}";
    }
}
