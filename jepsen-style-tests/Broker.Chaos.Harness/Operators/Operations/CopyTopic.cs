using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Copying;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>
/// Copies a record to a topic of its own, at an offset after a gap, and cuts the topic over. However often a request is
/// repeated, the log must end directly after that record.
/// </summary>
internal sealed class CopyTopic() : OperatorAction("copy-topic", weight: 1)
{
    private const long Gap = 5;

    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        (OperatorCalls calls, string name) = (context.Calls, $"{Verb}-{step.Name}");
        CreateTopicsRequest create = new() { TimeoutMs = OperatorCalls.TimeoutMs };
        create.Topics.Add(new() { Name = name, NumPartitions = 1, ReplicationFactor = 3 });
        try
        {
            if ((await calls.SendAsync(create, 5)).Topics[0] is { ErrorCode: not ErrorCode.TopicAlreadyExists } created)
                OperatorCalls.Check(created.ErrorCode, created.ErrorMessage);
            var topic = (await calls.SendAsync(new MetadataRequest { Topics = [new() { Name = name }] }, 12)).Topics[0];
            OperatorCalls.CheckPartition(topic.ErrorCode);
            CopyState copy = new(name, topic.TopicId.Value, "source", Guid.Empty, Owner: 1, CutoverEnd: Gap + 1);
            if (!(await calls.RunAsync(CopyOperations.List, new())).Copies.Contains(copy))
            {
                await ChangeAsync(calls, CopyAction.Claim, copy);
                await AppendAsync(calls, copy, topic.Partitions[0].LeaderId);
                await ChangeAsync(calls, CopyAction.CutOver, copy);
            }

            DeleteTopicsRequest delete = new() { TimeoutMs = OperatorCalls.TimeoutMs, TopicNames = { name } };
            OperatorCalls.Check((await calls.SendAsync(delete, 4)).Responses[0].ErrorCode);
            return Effect.Any;
        }
        catch (RefusalException refusal)
        {
            // A late request may have changed the topic. A lasting refusal is a stuck step.
            throw new RetryException(refusal.Message);
        }
    }

    private static async Task ChangeAsync(OperatorCalls calls, CopyAction action, CopyState copy)
    {
        CopyRefusals result = await calls.RunAsync(CopyOperations.Change, new(action, [copy]));
        if (result.Refusals.Values.FirstOrDefault() is { } refusal)
            throw new RetryException(refusal);
    }

    private static async Task AppendAsync(OperatorCalls calls, CopyState copy, BrokerId leader)
    {
        using RecordBatchBuilder builder = new();
        builder.Append(0, null, [1]);
        byte[] record = builder.Build().ToArray();
        RecordBatchStamp.Stamp(record, new(Gap), Term.Zero);
        foreach (byte[] batch in (byte[][])[EmptyBatch.Create(Gap, 0), record, record])
        {
            CopyRecordsRequest append = new() { Owner = copy.Owner, TimeoutMs = OperatorCalls.TimeoutMs };
            append.Partitions.Add(new() { TopicId = new(copy.Id), Records = batch });
            var result = (await calls.SendAsync(append, 0, leader)).Partitions[0];
            if (result.ErrorCode != ErrorCode.OffsetOutOfRange)
                OperatorCalls.CheckPartition(result.ErrorCode, result.ErrorMessage);
        }

        ListOffsetsRequest list = new() { Topics = { new() { Name = copy.Topic } } };
        list.Topics[0].Partitions.Add().Timestamp = -1;
        var end = (await calls.SendAsync(list, 7, leader)).Topics[0].Partitions[0];
        OperatorCalls.CheckPartition(end.ErrorCode);
        if (end.Offset > Gap + 1)
            throw new ViolationException("Duplicated", $"the copy of {copy.Topic} ends at offset {end.Offset}");
        if (end.Offset < Gap + 1)
            throw new RetryException("the copied record is not committed yet");
    }
}
