using System.Buffers.Binary;
using System.Diagnostics;
using System.Net.Sockets;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Xunit;

namespace Broker.Interop.Tests.Cluster;

/// <summary>What a client can create in a broker's memory.</summary>
public enum StateKind
{
    Offsets,
    PendingMembers,
    ClassicMembers,
    ConsumerMembers,
    ShareMembers,
    TransactionalIds,
    Producers,
    SharePartitions,
    Topics,
    GroupConfigs,
    Quotas,
}

/// <summary>
/// Creates state as a careless application does, under a new id each time. Requests go to every broker, and those that
/// reach the wrong one are ignored.
/// </summary>
/// <param name="topic">An existing topic named <see cref="Topic"/>.</param>
/// <param name="partitions">Its partition count, and that of the topics that the flood creates.</param>
internal sealed class StateFlood(IReadOnlyList<HostAndPort> brokers, TopicId topic, int partitions)
{
    public const string Topic = "orders";

    private const int TimeoutMs = 1_800_000;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    // Every metadata change is a commit of its own, and long names fill a budget with fewer of them.
    private static readonly string Padding = new('x', 450);

    private int _last;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Adds entries of the kinds in turn until all are refused, and returns how many were stored.</summary>
    /// <param name="pipelined">The number of requests in flight to each broker.</param>
    public async Task<int> FillAsync(int pipelined, params StateKind[] kinds)
    {
        int stored = 0;
        for (var watch = Stopwatch.StartNew(); watch.Elapsed < Limit;)
        {
            ErrorCode[][] results = await Task.WhenAll(brokers.Select(broker => SendAsync(
                broker, [.. Enumerable.Range(0, pipelined).Select(i => Request(kinds[i % kinds.Length], ++_last))])));
            int added = results.Sum(errors => errors.Count(error => error == ErrorCode.None));
            if (added == 0 && results.Any(errors => errors.Contains(ErrorCode.PolicyViolation)))
                return stored;
            stored += added;
        }

        throw new TimeoutException($"{string.Join(", ", kinds)}: no refusal after {stored} entries");
    }

    /// <summary>Creates one entry under a new id. Returns no error, or POLICY_VIOLATION.</summary>
    public Task<ErrorCode> AddAsync(StateKind kind) => CallAsync(Request(kind, ++_last));

    /// <summary>Creates or uses the entry of a well-behaved application, which keeps its id.</summary>
    /// <param name="use">Counts the calls from 0.</param>
    public Task<ErrorCode> UseAsync(StateKind kind, int use) => CallAsync(Request(kind, 0, use));

    /// <summary>Creates the entry of another application, whose id does not resemble those of the flood.</summary>
    public Task<ErrorCode> AddOtherAsync(StateKind kind) => CallAsync(Request(kind, ++_last, name: "payments"));

    /// <summary>Creates or uses the entry with this id, under the given client id.</summary>
    public Task<ErrorCode> AddAsAsync(string client, StateKind kind, string id) =>
        CallAsync(Request(kind, ++_last, name: id) with { Client = client });

    public async Task CreateCoordinatorsAsync()
    {
        foreach (sbyte type in (sbyte[])[0, 1])
        {
            var request = new FindCoordinatorRequest { Key = "key", KeyType = type };
            Assert.Equal(ErrorCode.None, await CallAsync(Call.Of(request, 3, response => response.ErrorCode)));
        }
    }

    private static async Task<ErrorCode[]> SendAsync(HostAndPort broker, Call[] calls)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Token);
        limit.CancelAfter(Limit);
        using var client = new TcpClient();
        await client.ConnectAsync(broker.Host, broker.Port, limit.Token);
        NetworkStream stream = client.GetStream();
        ValueTask sent = stream.WriteAsync(calls.SelectMany(call => call.Encode()).ToArray(), limit.Token);
        var errors = new ErrorCode[calls.Length];
        byte[] length = new byte[sizeof(int)];
        for (int i = 0; i < calls.Length; i++)
        {
            await stream.ReadExactlyAsync(length, limit.Token);
            byte[] response = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            await stream.ReadExactlyAsync(response, limit.Token);
            errors[i] = calls[i].ErrorOf(response);
            Assert.True(errors[i] is ErrorCode.None or ErrorCode.PolicyViolation || IsRetriable(errors[i]),
                $"unexpected {errors[i]} from {broker}");
        }

        await sent;
        return errors;
    }

    private static bool IsRetriable(ErrorCode error) => error is ErrorCode.NotCoordinator
        or ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable or ErrorCode.NotLeaderOrFollower
        or ErrorCode.RequestTimedOut or ErrorCode.NotEnoughReplicas or ErrorCode.NotEnoughReplicasAfterAppend
        or ErrorCode.NotController or ErrorCode.ShareSessionLimitReached or ErrorCode.UnknownTopicOrPartition
        or ErrorCode.UnknownTopicId or ErrorCode.ConcurrentTransactions;

    private static Call Join(string group, string? instance)
    {
        var request = new JoinGroupRequest { GroupId = group, GroupInstanceId = instance, ProtocolType = "consumer" };
        (request.SessionTimeoutMs, request.RebalanceTimeoutMs) = (TimeoutMs, TimeoutMs);
        request.Protocols.Add().Name = "range";
        return Call.Of(
            request, 5, response => response.ErrorCode == ErrorCode.MemberIdRequired ? default : response.ErrorCode);
    }

    private static Call SetGroupConfig(string group, int use)
    {
        var request = new IncrementalAlterConfigsRequest();
        var resource = request.Resources.Add();
        (resource.ResourceType, resource.ResourceName) = (32, group);
        var config = resource.Configs.Add();
        (config.Name, config.Value) = ("share.auto.offset.reset", use % 2 == 0 ? "earliest" : "latest");
        return Call.Of(request, 1, response => response.Responses[0].ErrorCode);
    }

    private static Call SetQuota(string client, int use)
    {
        var request = new AlterClientQuotasRequest();
        var entity = request.Entries.Add().Entity.Add();
        (entity.EntityType, entity.EntityName) = ("client-id", client);
        var quota = request.Entries[0].Ops.Add();
        (quota.Key, quota.Value) = ("producer_byte_rate", 1000 + use);
        return Call.Of(request, 1, response => response.Entries[0].ErrorCode);
    }

    private async Task<ErrorCode> CallAsync(Call call)
    {
        ErrorCode error = default;
        for ((var watch, int attempt) = (Stopwatch.StartNew(), 0); watch.Elapsed < Limit; attempt++)
        {
            error = (await SendAsync(brokers[attempt % brokers.Count], [call]))[0];
            if (!IsRetriable(error))
                return error;
            await Task.Delay(10, Token);
        }

        throw new TimeoutException($"still {error} after {Limit}");
    }

    private Call Request(StateKind kind, int number, int use = 0, string? name = null)
    {
        string id = name ?? $"{kind}-{number:D8}";
        return kind switch
        {
            StateKind.Offsets => Commit(id, use),
            StateKind.PendingMembers => Join(id, instance: null),
            StateKind.ClassicMembers => Join(id, instance: "instance"),
            StateKind.ConsumerMembers => Call.Of(
                new ConsumerGroupHeartbeatRequest
                {
                    GroupId = id,
                    MemberId = "member",
                    RebalanceTimeoutMs = TimeoutMs,
                    SubscribedTopicNames = [Topic],
                    TopicPartitions = [],
                },
                1,
                response => response.ErrorCode),
            StateKind.ShareMembers => Call.Of(
                new ShareGroupHeartbeatRequest { GroupId = id, MemberId = "member", SubscribedTopicNames = [Topic] },
                1,
                response => response.ErrorCode),
            StateKind.TransactionalIds => Call.Of(
                new InitProducerIdRequest { TransactionalId = id, TransactionTimeoutMs = 60_000 },
                4,
                response => response.ErrorCode),
            StateKind.Producers => Produce(number, use),
            StateKind.SharePartitions => ShareFetch(id, use),
            StateKind.Topics => CreateTopic(id),
            StateKind.GroupConfigs => SetGroupConfig(id + Padding, use),
            _ => SetQuota(id + Padding, use),
        };
    }

    private Call Commit(string group, int offset)
    {
        var request = new OffsetCommitRequest { GroupId = group };
        request.Topics.Add().Name = Topic;
        for (int index = 0; index < partitions; index++)
        {
            var partition = request.Topics[0].Partitions.Add();
            (partition.PartitionIndex, partition.CommittedOffset) = (index, offset);
        }

        return Call.Of(request, 8, response => response.Topics[0].Partitions[0].ErrorCode);
    }

    private Call Produce(int producer, int sequence)
    {
        using var batch = new RecordBatchBuilder();
        batch.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), null, "value"u8.ToArray());
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 30_000 };
        request.TopicData.Add().Name = Topic;
        var partition = request.TopicData[0].PartitionData.Add();
        partition.Index = producer % partitions;
        partition.Records = batch.Build(new ProducerId(1_000_000L + producer), 0, sequence).ToArray();
        return Call.Of(request, 9, response => response.Responses[0].PartitionResponses[0].ErrorCode);
    }

    private Call ShareFetch(string group, int use)
    {
        var request = new ShareFetchRequest { GroupId = group, MemberId = $"member-{use}", MaxRecords = 1 };
        request.Topics.Add().TopicId = topic;
        for (int index = 0; index < partitions; index++)
            request.Topics[0].Partitions.Add().PartitionIndex = index;
        return Call.Of(request, 1, response => response.Responses is [var only]
            ? only.Partitions.Select(partition => partition.ErrorCode)
                .MinBy(error => (error != ErrorCode.None, error != ErrorCode.PolicyViolation))
            : response.ErrorCode);
    }

    private Call CreateTopic(string name)
    {
        var request = new CreateTopicsRequest();
        var created = request.Topics.Add();
        (created.Name, created.NumPartitions, created.ReplicationFactor) = (name, partitions, -1);
        return Call.Of(request, 7, response =>
            response.Topics[0].ErrorCode == ErrorCode.TopicAlreadyExists ? default : response.Topics[0].ErrorCode);
    }

    private sealed record Call(Action<ProtocolWriter, string> Write, Func<byte[], ErrorCode> ErrorOf)
    {
        public string Client { get; init; } = "flood";

        public static Call Of<T>(IRequestFor<T> request, short version, Func<T, ErrorCode> errorOf)
            where T : class, IResponse, new()
        {
            return new Call(WriteRequest, bytes =>
            {
                var reader = new ProtocolReader(bytes);
                ResponseHeader.Read(ref reader, ApiCatalogue.Of(request.ApiKey), version);
                var response = new T();
                response.Read(ref reader, version);
                return errorOf(response);
            });

            void WriteRequest(ProtocolWriter writer, string client) =>
                Protocol.Frame.WriteRequest(writer, RequestHeader.For(request.ApiKey, version, 0, client), request);
        }

        public byte[] Encode()
        {
            using var writer = new ProtocolWriter();
            Write(writer, Client);
            return writer.ToArray();
        }
    }
}
