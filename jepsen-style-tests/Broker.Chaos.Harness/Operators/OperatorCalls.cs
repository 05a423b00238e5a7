using System.Text.Json;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Messages;

namespace Broker.Chaos.Harness.Operators;

/// <summary>Sends the requests of one lane, and separates refusals from errors that a fault explains.</summary>
internal sealed class OperatorCalls(IOperatorTransport transport, int lane, Tally tally)
{
    public const int TimeoutMs = 3000;
    public const sbyte TopicResource = 2;
    public const sbyte GroupResource = 32;

    private static readonly string[] TemporaryCauses =
        ["Free disk space", "queue is being deleted", TopicView.LengthConfig, Operations.LimitTeam.Remedy];

    /// <summary>The broker that served the last view, and receives the requests that any broker takes.</summary>
    public BrokerId Entry { get; set; }

    public static void Check(ErrorCode code, string? message = null)
    {
        // The last three: an earlier attempt of a redrive, which is still running, has fenced this one.
        if (code is ErrorCode.RequestTimedOut or ErrorCode.NotController or ErrorCode.BrokerNotAvailable
            or ErrorCode.LeaderNotAvailable or ErrorCode.NotLeaderOrFollower or ErrorCode.NetworkException
            or ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable or ErrorCode.CoordinatorLoadInProgress
            or ErrorCode.NotEnoughReplicas or ErrorCode.NotEnoughReplicasAfterAppend or ErrorCode.KafkaStorageError
            or ErrorCode.OffsetNotAvailable or ErrorCode.UnstableOffsetCommit or ErrorCode.InvalidReplicationFactor
            or ErrorCode.ConcurrentTransactions or ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch)
        {
            throw new RetryException($"{code} ({message})");
        }

        // An exclusive consumer keeps its place for a while after a fault has cut it off.
        if (code == ErrorCode.GroupMaxSizeReached)
            throw new RetryException($"{code} ({message})");

        // A full disk, a deletion that a fault has interrupted, or the limit of a step. All must end.
        if (Array.Exists(TemporaryCauses, Names) && !Names(Operations.Protect.Remedy))
            throw new RetryException($"{code} ({message})");
        if (code != ErrorCode.None)
            throw new RefusalException(code, message);

        bool Names(string cause) => message?.Contains(cause, StringComparison.Ordinal) == true;
    }

    /// <summary>For a partition that the view has. Its leader or coordinator may not know it yet.</summary>
    public static void CheckPartition(ErrorCode code, string? message = null)
    {
        if (code is ErrorCode.UnknownTopicId or ErrorCode.UnknownTopicOrPartition)
            throw new RetryException($"{code} ({message})");
        Check(code, message);
    }

    public async Task<TResponse> SendAsync<TResponse>(
        IRequestFor<TResponse> request, short version, BrokerId? broker = null)
        where TResponse : class, IResponse, new() =>
        (broker == BrokerId.None ? null : await transport.SendAsync(lane, broker ?? Entry, request, version))
        ?? throw new RetryException($"no response to {request.ApiKey} from broker {broker ?? Entry}");

    public async Task<TResponse> ToCoordinatorAsync<TResponse>(
        string group, IRequestFor<TResponse> request, short version)
        where TResponse : class, IResponse, new()
    {
        FindCoordinatorResponse found = await SendAsync(new FindCoordinatorRequest { Key = group }, 3);
        Check(found.ErrorCode, found.ErrorMessage);
        return await SendAsync(request, version, found.NodeId);
    }

    public async Task<TOut> RunAsync<TIn, TOut>(
        AdminOperation<TIn, TOut> operation, TIn request, BrokerId? broker = null)
        where TIn : class
        where TOut : class
    {
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(request, operation.Request);
        AdminRequest message = new() { Operation = operation.Name, TimeoutMs = TimeoutMs, Body = body };
        message.Payload = (request as IAdminPayload)?.Payload;
        AdminResponse response = await SendAsync(message, 0, broker);
        Check(response.ErrorCode, response.ErrorMessage);
        tally.Add(operation.Name);
        return JsonSerializer.Deserialize(response.Body.Span, operation.Response)!;
    }

    /// <summary>All unfinished jobs of a queue or dead-letter topic, by default read in small pages.</summary>
    public async Task<List<PeekedJob>> PeekAsync(string name, int pageSize = 7)
    {
        List<PeekedJob> jobs = [];
        for (PeekJobsResponse? page = null; page is not { Next: null }; jobs.AddRange(page.Jobs))
            page = await RunAsync(QueueOperations.Peek, new(name, pageSize, page?.Next));
        return jobs;
    }

    /// <summary>The leader of a topic's first partition, or none.</summary>
    public async Task<BrokerId> FindLeaderAsync(string topic)
    {
        MetadataResponse metadata = await SendAsync(
            new MetadataRequest { Topics = [new() { Name = topic }], AllowAutoTopicCreation = false }, 12);
        CheckPartition(metadata.Topics[0].ErrorCode);
        return metadata.Topics[0].Partitions[0].LeaderId;
    }

    /// <summary>Writes a batch to a topic's first partition, with <c>acks=all</c>.</summary>
    public async Task<ProduceResponse> ProduceAsync(string topic, byte[] batch)
    {
        ProduceRequest request = new() { Acks = -1, TimeoutMs = TimeoutMs };
        request.TopicData.Add(new() { Name = topic, PartitionData = { new() { Records = batch } } });
        ProduceResponse response = await SendAsync(request, 12, await FindLeaderAsync(topic));
        CheckPartition(response.Responses[0].PartitionResponses[0].ErrorCode);
        return response;
    }

    /// <summary>Polls for the effect of a policy, and fails with a retry if it has none within ten seconds.</summary>
    public async Task UntilAsync(string effect, Func<Task<bool>> holds)
    {
        for (int polls = 0; !await holds(); polls++)
        {
            if (polls == 40)
                throw new RetryException($"still waiting for {effect}");
            await Task.Delay(TimeSpan.FromMilliseconds(250), transport.Time);
        }
    }

    public async Task ConfigureAsync(sbyte type, string name, params (string Key, string Value)[] configs)
    {
        IncrementalAlterConfigsRequest request = new();
        request.Resources.Add(new() { ResourceType = type, ResourceName = name });
        foreach ((string key, string value) in configs)
            request.Resources[0].Configs.Add(new() { Name = key, Value = value });
        var result = (await SendAsync(request, 1)).Responses[0];
        Check(result.ErrorCode, result.ErrorMessage);
    }
}
