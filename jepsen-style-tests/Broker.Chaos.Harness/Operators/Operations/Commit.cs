using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Resets the consumer group to the last record of a topic's first partition.</summary>
internal sealed class Commit() : OperatorAction("commit", weight: 1)
{
    public override bool IsAudited => true;

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        if (before.In(step.Name).LastOrDefault(each => each.At.Partition == 0) is not { } last)
            return null;

        OffsetCommitRequest request = new() { GroupId = step.Prefix + ViewReader.ConsumerGroup };
        request.Topics.Add(new() { Name = step.Name, Partitions = { new() { CommittedOffset = last.Offset } } });
        OffsetCommitResponse response = await context.Calls.ToCoordinatorAsync(request.GroupId, request, 8);
        OperatorCalls.CheckPartition(response.Topics[0].Partitions[0].ErrorCode);
        return new($"offset {last.Offset}", after => after.Committed.GetValueOrDefault(last.At, -1) == last.Offset);
    }
}
