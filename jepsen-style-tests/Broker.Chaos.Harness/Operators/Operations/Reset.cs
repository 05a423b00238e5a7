using Broker.Protocol.Admin;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Resets a queue's last partition to its first record, or skips all but its last.</summary>
internal sealed class Reset() : OperatorAction("reset", weight: 2)
{
    public override bool IsAudited => true;

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Queue()} {draw.Maybe(0.4, "skip")}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        if (before[step.Name] is not { IsQueue: true } || before.In(step.Name).LastOrDefault() is not { } last)
            return null;

        StoredMessage start = step.Has("skip") ? last : before.Records.First(each => each.At == last.At);
        AlterShareGroupOffsetsRequest request = new() { GroupId = step.Name };
        request.Topics.Add().TopicName = step.Name;
        request.Topics[0].Partitions.Add(new() { PartitionIndex = start.At.Partition, StartOffset = start.Offset });
        await context.Ledger.TruncateAsync(before, start.At, start.Offset, async () =>
        {
            var response = await context.Calls.ToCoordinatorAsync(step.Name, request, 0);
            OperatorCalls.Check(response.ErrorCode, response.ErrorMessage);
            OperatorCalls.CheckPartition(response.Responses[0].Partitions[0].ErrorCode);
        });

        // A missing or validating topic takes no dead letters. A reset keeps those pending, and the start offset stays
        // before them.
        if (before.DeadLettersOf(step.Name) is { } letters && before[letters] is null or { IsValidated: true })
        {
            List<PeekedJob> left = await context.Calls.PeekAsync(step.Name);
            return new($"no waiting job before offset {start.Offset}", _ =>
                !left.Exists(job => job.Partition == start.At.Partition && job.Offset < start.Offset));
        }

        return new($"no job before offset {start.Offset}", after =>
            !after.Records.Any(each => each.IsLive && each.At == start.At && each.Offset < start.Offset));
    }
}
