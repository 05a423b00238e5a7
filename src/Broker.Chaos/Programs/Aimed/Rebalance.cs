using System.Diagnostics;
using Broker.Chaos.Clusters;
using Broker.Chaos.Programs.Traffic;

namespace Broker.Chaos.Programs.Aimed;

internal sealed class Rebalance : AimedFault
{
    /// <summary>The member gets no partition if the program has at least as many consumers as partitions.</summary>
    private static readonly TimeSpan AssignmentTimeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private ExtraMember? _member;

    public override string Name => "rebalance";

    public override string Description => "another consumer joins the program's group, takes partitions and leaves";

    public override string Requirement => "join a consumer group";

    public override TimeSpan? UsualDuration => TimeSpan.FromSeconds(1.5);

    protected override Moment Moments => Moment.Rejoin | Moment.RebalanceNotice;

    protected override async Task<string?> InjectAsync(UserProgram program, Random dice)
    {
        (int rejoins, long started) = (program.Traffic.Rejoins, Stopwatch.GetTimestamp());
        _member = new ExtraMember(program.Connection, program.Traffic.Sessions);
        while (_member.Partitions == 0 && Stopwatch.GetElapsedTime(started) < AssignmentTimeout)
        {
            if (!await Deadline.SleepAsync(PollInterval, program.Ended))
                break;
        }

        return _member.Partitions > 0 ? $"the program gave up {_member.Partitions} of its partitions"
            : program.Traffic.Rejoins > rejoins ? "the program rejoined its group"
            : null;
    }

    protected override Task HealAsync(UserProgram program) =>
        Interlocked.Exchange(ref _member, null)?.DisposeAsync().AsTask() ?? Task.CompletedTask;
}
