using Broker.Client;
using Broker.Client.Connections;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;

namespace Broker.Benchmarks.Neighbours;

/// <summary>One connection that sends single requests, without a client's batching and background requests.</summary>
internal sealed class KafkaSession(BrokerConnection connection) : IAsyncDisposable
{
    public const int SessionTimeoutMs = 600_000;
    private const int MaxAttempts = 1000;
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public static async Task<KafkaSession> OpenAsync(ClientOptions login) =>
        new(await BrokerConnection.OpenAsync(login.BootstrapServers[0], login, new(), CancellationToken.None));

    /// <summary>Retries while a new partition or coordinator loads, and throws on any other error.</summary>
    public async Task<TResponse> SendAsync<TResponse>(
        IRequestFor<TResponse> request, ErrorCode expected = ErrorCode.None)
        where TResponse : class, IResponse, new()
    {
        for (int attempt = 1; ; attempt++)
        {
            TResponse response = await connection.SendAsync(request, Timeout, CancellationToken.None);
            ErrorCode error = ErrorCode.None;
            response.ForEachError(code => error = code);
            if (error == expected)
                return response;
            if (attempt == MaxAttempts || !IsTransient(error))
                throw new InvalidOperationException($"{request.ApiKey} failed with {error}.");
            await Task.Delay(10);
        }
    }

    public async Task<TopicId> CreateTopicsAsync(IEnumerable<string> names, int partitions = 1)
    {
        var request = new CreateTopicsRequest();
        foreach (string name in names)
        {
            var topic = request.Topics.Add();
            (topic.Name, topic.NumPartitions, topic.ReplicationFactor) = (name, partitions, 1);
        }

        return (await SendAsync(request)).Topics[0].TopicId;
    }

    public async Task<TopicId> FindTopicAsync(string name)
    {
        var request = new MetadataRequest { AllowAutoTopicCreation = false };
        request.Topics!.Add().Name = name;
        return (await SendAsync(request)).Topics[0].TopicId;
    }

    /// <summary>Writes one batch of records of 100 bytes to partition 0.</summary>
    public async Task ProduceAsync(string topic, int records = 1, EndTxnRequest? transaction = null)
    {
        using var batch = new RecordBatchBuilder();
        for (int i = 0; i < records; i++)
            batch.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), null, new byte[100]);
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 30_000 };
        request.TransactionalId = transaction?.TransactionalId;
        var data = request.TopicData.Add();
        data.Name = topic;
        data.PartitionData.Add().Records = transaction is null
            ? batch.Build()
            : batch.Build(transaction.ProducerId, transaction.ProducerEpoch, 0, isTransactional: true);
        await SendAsync(request);
    }

    public Task CommitAsync(string group, string topic, long offset)
    {
        var request = new OffsetCommitRequest { GroupId = group };
        var committed = request.Topics.Add();
        committed.Name = topic;
        committed.Partitions.Add().CommittedOffset = offset;
        return SendAsync(request);
    }

    /// <summary>Joins a classic group as its only member, and returns that member's heartbeat.</summary>
    public async Task<HeartbeatRequest> JoinClassicAsync(string group)
    {
        var join = new JoinGroupRequest
        {
            GroupId = group,
            SessionTimeoutMs = SessionTimeoutMs,
            RebalanceTimeoutMs = SessionTimeoutMs,
            ProtocolType = "load",
        };
        join.Protocols.Add().Name = "even";
        join.MemberId = (await SendAsync(join, ErrorCode.MemberIdRequired)).MemberId;
        int generation = (await SendAsync(join)).GenerationId;
        var sync = new SyncGroupRequest { GroupId = group, GenerationId = generation, MemberId = join.MemberId };
        sync.Assignments.Add().MemberId = join.MemberId;
        await SendAsync(sync);
        return new() { GroupId = group, GenerationId = generation, MemberId = join.MemberId };
    }

    /// <summary>The same with the consumer protocol, subscribed to a topic by its name or by a pattern.</summary>
    public async Task<ConsumerGroupHeartbeatRequest> JoinConsumerAsync(string group, string topic, bool byPattern)
    {
        var join = new ConsumerGroupHeartbeatRequest
        {
            GroupId = group,
            MemberId = "member",
            RebalanceTimeoutMs = SessionTimeoutMs,
            SubscribedTopicNames = byPattern ? null : [topic],
            SubscribedTopicRegex = byPattern ? topic + ".*" : null,
            TopicPartitions = [],
        };
        return new() { GroupId = group, MemberId = join.MemberId, MemberEpoch = (await SendAsync(join)).MemberEpoch };
    }

    /// <summary>Makes the broker create the internal topics of groups and transactions.</summary>
    public async Task FindCoordinatorsAsync(string key)
    {
        await SendAsync(new FindCoordinatorRequest { KeyType = 0, CoordinatorKeys = { key } });
        await SendAsync(new FindCoordinatorRequest { KeyType = 1, CoordinatorKeys = { key } });
    }

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    private static bool IsTransient(ErrorCode error) => error is ErrorCode.CoordinatorLoadInProgress
        or ErrorCode.CoordinatorNotAvailable or ErrorCode.NotCoordinator or ErrorCode.LeaderNotAvailable
        or ErrorCode.NotLeaderOrFollower or ErrorCode.ConcurrentTransactions;
}
