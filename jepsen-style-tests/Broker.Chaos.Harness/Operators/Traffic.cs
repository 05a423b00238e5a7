using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators;

/// <summary>The operator's producer and worker. They record every message and outcome in the ledger.</summary>
internal sealed class Traffic(IOperatorTransport transport, OperatorCalls calls, MessageLedger ledger, Random random)
{
    public const sbyte Accept = 1;
    public const sbyte Release = 2;
    public const sbyte Reject = 3;
    private const sbyte Renew = 4;

    /// <summary>Far below the 16 hops after which the broker discards a dead letter.</summary>
    private const int MaxFailures = 5;

    private const int MaxLoadRounds = 8;

    /// <summary>Null without a registry.</summary>
    public int? SchemaId { get; set; }

    public async Task ProduceAsync(TopicView topic, int partition, int count)
    {
        int[] ids = [.. Enumerable.Range(0, count).Select(_ => ledger.Send(topic.Name))];
        byte[] batch = MessageFormat.Write(ids, SchemaId ?? 0, transport.Time.GetUtcNow());
        ProduceRequest request = new() { Acks = -1, TimeoutMs = OperatorCalls.TimeoutMs };
        request.TopicData.Add(
            new() { Name = topic.Name, PartitionData = { new() { Index = partition, Records = batch } } });
        var result = (await calls.SendAsync(request, 12, topic.Leaders[partition])).Responses[0].PartitionResponses[0];
        OperatorCalls.CheckPartition(result.ErrorCode, result.ErrorMessage);
        Array.ForEach(ids, ledger.Acknowledge);
    }

    /// <summary>Fetches once, as the group with the topic's name, and settles what it gets.</summary>
    /// <param name="outcome">Null draws one for each job.</param>
    /// <param name="whileHolding">Runs before the acknowledgement, if there are jobs.</param>
    /// <param name="renews">Renews the locks before that.</param>
    /// <returns>The number of jobs, and whether their locks lasted until the acknowledgement.</returns>
    public async Task<(int Jobs, bool IsConfirmed)> WorkAsync(
        TopicView topic, int partition, sbyte? outcome, int maxRecords = 500, int waitMs = 100,
        bool isExclusive = false, Func<Task>? whileHolding = null, bool renews = false)
    {
        (string member, BrokerId leader) = ($"worker-{random.NextInt64()}", topic.Leaders[partition]);
        ShareFetchRequest fetch = new()
        {
            GroupId = topic.Name,
            MemberId = member,
            MaxWaitMs = waitMs,
            MinBytes = 1,
            IsExclusive = isExclusive,
            MaxRecords = maxRecords,
            BatchSize = maxRecords,
            Topics = { new() { TopicId = topic.Id, Partitions = { new() { PartitionIndex = partition } } } },
        };
        ShareFetchResponse response;
        try
        {
            response = await calls.SendAsync(fetch, 2, leader);
        }
        catch (RetryException)
        {
            ledger.LoseFetch(topic.Name);
            throw;
        }

        OperatorCalls.Check(response.ErrorCode, response.ErrorMessage);
        ShareFetchResponse.PartitionData data = response.Responses.FirstOrDefault()?.Partitions[0] ?? new();
        ShareAcknowledgeRequest.AcknowledgePartition settled = new() { PartitionIndex = partition };
        foreach (StoredMessage job in MessageFormat.Read(new(topic.Name, partition), data.Records.Memory, null).Messages
            .Where(job => data.AcquiredRecords.Any(r => r.FirstOffset <= job.Offset && job.Offset <= r.LastOffset)))
        {
            sbyte type = outcome ?? (sbyte)random.Next(Accept, Reject + 1);
            if (type == Accept || ledger.Fail(job.Id, topic.Name) > MaxFailures)
            {
                type = Accept;
                ledger.Process(job.Id);
            }

            settled.AcknowledgementBatches.Add(
                new() { FirstOffset = job.Offset, LastOffset = job.Offset, AcknowledgeTypes = { type } });
        }

        // If this fails, the jobs return, which the law allows.
        ShareAcknowledgeRequest close = new() { GroupId = topic.Name, MemberId = member, ShareSessionEpoch = -1 };
        if (settled.AcknowledgementBatches.Count > 0)
        {
            close.Topics.Add(new() { TopicId = topic.Id, Partitions = { settled } });
            if (renews)
                await RenewAsync(topic, member, settled);
            await (whileHolding?.Invoke() ?? Task.CompletedTask);
        }

        ShareAcknowledgeResponse closed = await calls.SendAsync(close, 2, leader);
        OperatorCalls.CheckPartition(data.ErrorCode, data.ErrorMessage);
        return (settled.AcknowledgementBatches.Count, Confirms(closed));
    }

    /// <summary>Races with a step: it mostly uses the step's topic, and sometimes any other.</summary>
    public async Task LoadAsync(ClusterView view, Step step, Task running)
    {
        for (int round = 0; round < MaxLoadRounds && !running.IsCompleted && view.Topics.Length > 0; round++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(1, 30)), transport.Time);
            TopicView any = view.Topics[random.Next(view.Topics.Length)];
            TopicView topic = random.Next(2) == 0 ? any : view[step.Name] ?? any;
            int partition = random.Next(topic.Partitions);
            try
            {
                await (topic.IsQueue && random.Next(2) == 0
                    ? WorkAsync(topic, partition, null, maxRecords: 2, waitMs: 10)
                    : ProduceAsync(topic, partition, 1));
            }
            catch (Exception e) when (e is RetryException or RefusalException)
            {
                // The step may have deleted or fenced the topic.
            }
        }
    }

    private async Task RenewAsync(TopicView topic, string member, ShareAcknowledgeRequest.AcknowledgePartition held)
    {
        ShareAcknowledgeRequest.AcknowledgePartition renewed = new() { PartitionIndex = held.PartitionIndex };
        foreach (var batch in held.AcknowledgementBatches)
        {
            renewed.AcknowledgementBatches.Add(
                new() { FirstOffset = batch.FirstOffset, LastOffset = batch.LastOffset, AcknowledgeTypes = { Renew } });
        }

        ShareAcknowledgeRequest request = new()
        {
            GroupId = topic.Name,
            MemberId = member,
            ShareSessionEpoch = 1,
            IsRenewAck = true,
            Topics = { new() { TopicId = topic.Id, Partitions = { renewed } } },
        };
        if (!Confirms(await calls.SendAsync(request, 2, topic.Leaders[held.PartitionIndex])))
            throw new RetryException("the locks ended before their renewal");
    }

    private static bool Confirms(ShareAcknowledgeResponse response) =>
        response is { ErrorCode: ErrorCode.None, Responses: [{ Partitions: [{ ErrorCode: ErrorCode.None }] }] };
}
