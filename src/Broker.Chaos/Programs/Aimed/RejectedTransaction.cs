using Broker.Chaos.Programs.Traffic;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Programs.Aimed;

/// <summary>
/// Rejects a transaction's offsets, as a coordinator does after a cooperative rebalance. The program keeps its
/// partitions, so it must abort and rewind by itself.
/// </summary>
internal sealed class RejectedTransaction : AimedFault
{
    public override string Name => "rejected-transaction";

    public override string Description => "the offsets of one transaction fail with the abortable ILLEGAL_GENERATION";

    public override string Requirement => "commit a group's offsets in transactions";

    protected override Moment Moments => Moment.FencedOffsets;

    protected override async Task<string?> InjectAsync(UserProgram program, Random dice)
    {
        using Trap trap = program.Traffic.Hold(Moments, isOnce: true);
        if (await WaitForAsync(trap, program) is not KafkaExchange { Request: TxnOffsetCommitRequest request } held)
            return null;
        TxnOffsetCommitResponse response = new();
        foreach (var topic in request.Topics)
        {
            var result = response.Topics.Add();
            (result.Name, result.TopicId) = (topic.Name, topic.TopicId);
            foreach (int index in topic.Partitions.Select(partition => partition.PartitionIndex))
                result.Partitions.Add(new() { PartitionIndex = index, ErrorCode = ErrorCode.IllegalGeneration });
        }

        held.Rejection = response;
        return $"a transaction of {request.TransactionalId} was rejected";
    }
}
