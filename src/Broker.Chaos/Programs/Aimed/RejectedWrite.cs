using Broker.Chaos.Clusters;
using Broker.Chaos.Programs.Traffic;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Programs.Aimed;

/// <summary>
/// Returns the retriable error of a partition with too few replicas. At first only one write fails, which later ones
/// can overtake. Then all fail, which exhausts a few retries or a short delivery timeout.
/// </summary>
internal sealed class RejectedWrite : AimedFault
{
    /// <summary>The first write is held for this long, so that a pipelining producer sends more.</summary>
    private static readonly TimeSpan Overlap = TimeSpan.FromMilliseconds(300);

    public override string Name => "rejected-write";

    public override string Description => "the program's writes fail with the retriable NOT_ENOUGH_REPLICAS";

    public override string Requirement => "write";

    public override bool BlocksWrites => true;

    public override TimeSpan? UsualDuration => TimeSpan.FromSeconds(7);

    protected override Moment Moments => Moment.Output;

    public static void Reject(Exchange exchange)
    {
        ProduceResponse response = new();
        foreach (var topic in ((ProduceRequest)exchange.Request).TopicData)
        {
            var result = response.Responses.Add();
            (result.Name, result.TopicId) = (topic.Name, topic.TopicId);
            foreach (var partition in topic.PartitionData)
            {
                result.PartitionResponses.Add(
                    new() { Index = partition.Index, ErrorCode = ErrorCode.NotEnoughReplicas, BaseOffset = -1 });
            }
        }

        exchange.Rejection = response;
    }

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
