using Broker.Model;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Deletes the records of a partition up to the topic's middle one.</summary>
internal sealed class DeleteRecords() : OperatorAction("delete-records", weight: 2)
{
    public override bool IsAudited => true;

    public static async Task SendAsync(OperatorCalls calls, ClusterView view, TopicPartition at, long end)
    {
        DeleteRecordsRequest request = new() { TimeoutMs = OperatorCalls.TimeoutMs };
        request.Topics.Add().Name = at.Topic;
        request.Topics[0].Partitions.Add(new() { PartitionIndex = at.Partition, Offset = end });
        DeleteRecordsResponse response = await calls.SendAsync(request, 2, view[at.Topic]!.Leaders[at.Partition]);
        OperatorCalls.CheckPartition(response.Topics[0].Partitions[0].ErrorCode);
    }

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        if (before.In(step.Name).ToArray() is not [_, ..] records)
            return null;

        (TopicPartition at, long end) = (records[records.Length / 2].At, records[records.Length / 2].Offset + 1);
        await context.Ledger.TruncateAsync(before, at, end, () => SendAsync(context.Calls, before, at, end));
        return new($"no record before offset {end}", after => !after.Records.Any(r => r.At == at && r.Offset < end));
    }
}
