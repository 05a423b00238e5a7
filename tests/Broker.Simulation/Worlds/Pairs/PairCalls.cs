using System.Text.Json;
using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Operators.Rules;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Simulation.Clients;
using Broker.Simulation.Clients.Queues;
using Broker.Simulation.Worlds.Clusters;

namespace Broker.Simulation.Worlds.Pairs;

/// <summary>
/// Sends each request to a random broker, and repeats it for a while after a retriable error, as a client does. Any
/// other error is a <see cref="RefusalException"/>, and a lasting retriable one is a <see cref="RetryException"/>.
/// </summary>
internal sealed class PairCalls(ClusterWorld world, KafkaClient client)
{
    public const int TimeoutMs = 3000;

    private const int PollMs = 100;

    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan EffectTimeout = TimeSpan.FromSeconds(8);

    public ClusterImage Image => world.Metadata.Image;

    public long NowMs => client.Time.GetUtcNow().ToUnixTimeMilliseconds();

    public static void Check(ErrorCode code, string? message = null)
    {
        // The operator's own check takes the limits that it names for temporary.
        if (code is ErrorCode.InvalidConfig or ErrorCode.InvalidRequest)
            throw new RefusalException(code, message);
        OperatorCalls.Check(code, message);
    }

    public Task PauseAsync(int milliseconds) => Task.Delay(TimeSpan.FromMilliseconds(milliseconds), client.Time);

    /// <summary>Returns whether the condition came true in time.</summary>
    public async Task<bool> AwaitAsync(Func<Task<bool>> holds)
    {
        for (long began = client.Time.GetTimestamp(); !await holds(); await PauseAsync(PollMs))
        {
            if (client.Time.GetElapsedTime(began) > EffectTimeout)
                return false;
        }

        return true;
    }

    public Task<bool> AwaitAsync(Func<bool> holds) => AwaitAsync(() => Task.FromResult(holds()));

    /// <summary>Waits until every broker has applied the metadata changes so far.</summary>
    public Task SettleAsync()
    {
        long index = world.Metadata.Last;
        return AwaitAsync(() => world.Seats.All(seat => seat.MetadataIndex >= index));
    }

    public Task<TOut> RunAsync<TIn, TOut>(AdminOperation<TIn, TOut> operation, TIn request)
        where TIn : class
        where TOut : class => RetryAsync(async () =>
    {
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(request, operation.Request);
        AdminRequest message = new() { Operation = operation.Name, TimeoutMs = TimeoutMs, Body = body };
        message.Payload = (request as IAdminPayload)?.Payload;
        AdminResponse response = await SendAsync(client.AnyBroker(), message, 0);
        Check(response.ErrorCode, response.ErrorMessage);
        return JsonSerializer.Deserialize(response.Body.Span, operation.Response)!;
    });

    /// <param name="check">Throws for an error in the response.</param>
    public Task ToAnyAsync<T>(IRequestFor<T> request, short version, Action<T> check)
        where T : class, IResponse, new() =>
        ToAsync(() => Task.FromResult(client.AnyBroker()), request, version, check);

    /// <inheritdoc cref="ToAnyAsync"/>
    public Task<T> ToLeaderAsync<T>(string topic, IRequestFor<T> request, short version, Action<T> check)
        where T : class, IResponse, new() => ToAsync(
        () => Task.FromResult(Image.FindTopic(topic)?.Partitions[0].Leader ?? client.AnyBroker()), request, version,
        check);

    /// <inheritdoc cref="ToAnyAsync"/>
    public Task ToCoordinatorAsync<T>(string group, IRequestFor<T> request, short version, Action<T> check)
        where T : class, IResponse, new() => ToAsync(
        async () =>
        {
            var found = await SendAsync(client.AnyBroker(), new FindCoordinatorRequest { Key = group }, 3);
            Check(found.ErrorCode, found.ErrorMessage);
            return found.NodeId;
        },
        request, version, check);

    public Task<IRuleChannel> OpenChannelAsync(string host) =>
        SimulatedChannel.OpenAsync(client, world.Seat(client.AnyBroker()), host);

    public Task<T> OnChannelAsync<T>(string host, Func<SimulatedChannel, Task<T>> use) => RetryAsync(async () =>
    {
        await using IRuleChannel channel = await OpenChannelAsync(host);
        return await use((SimulatedChannel)channel);
    });

    public byte[] BatchOf(params int[] ids)
    {
        using RecordBatchBuilder batch = new();
        Array.ForEach(ids, id => batch.Append(NowMs, null, QueuedMessage.BodyOf(id)));
        return batch.Build().ToArray();
    }

    public Task ProduceAsync(string topic, int id)
    {
        ProduceRequest request = new() { Acks = -1, TimeoutMs = TimeoutMs };
        request.TopicData.Add(new() { Name = topic, PartitionData = { new() { Records = BatchOf(id) } } });
        return ToLeaderAsync(topic, request, 12, response =>
        {
            var result = response.Responses[0].PartitionResponses[0];
            Check(result.ErrorCode, result.ErrorMessage);
        });
    }

    /// <summary>Returns whether the message had a route.</summary>
    public async Task<bool> PublishAsync(PublishRequest request, int id) =>
        (await RunAsync(ExchangeOperations.Publish, request with { Payload = QueuedMessage.BodyOf(id) })).Count > 0;

    public async Task<List<PeekedJob>> PeekAsync(string queue, string? topic = null) =>
        [.. (await RunAsync(QueueOperations.Peek, new(queue, Limit: 1000, Topic: topic))).Jobs];

    /// <summary>Receives one job with Kafka's share protocol and settles it. Null if none is delivered.</summary>
    public async Task<int?> WorkAsync(string group, string topic, sbyte outcome)
    {
        TopicId id = Image.FindTopic(topic)?.Id ?? new(new Guid(1, 0, 0, new byte[8]));
        ShareFetchRequest fetch = new()
        {
            GroupId = group,
            MemberId = $"worker-{client.Random.NextInt64()}",
            MaxWaitMs = 2000,
            MinBytes = 1,
            MaxRecords = 1,
            BatchSize = 1,
            ShareAcquireMode = 1,
            Topics = { new() { TopicId = id, Partitions = { new() } } },
        };
        ShareFetchResponse response = await ToLeaderAsync(topic, fetch, 2, each =>
        {
            Check(each.ErrorCode, each.ErrorMessage);
            foreach (ShareFetchResponse.PartitionData part in each.Responses.SelectMany(at => at.Partitions))
                Check(part.ErrorCode, part.ErrorMessage);
        });

        ShareAcknowledgeRequest close = new() { GroupId = group, MemberId = fetch.MemberId, ShareSessionEpoch = -1 };
        int? job = null;
        if (response.Responses is [{ Partitions: [{ AcquiredRecords: [{ FirstOffset: var offset }] } data] }])
        {
            job = FindJob(data.Records.Memory, offset);
            close.Topics.Add(new() { TopicId = id, Partitions = { new() } });
            close.Topics[0].Partitions[0].AcknowledgementBatches.Add(
                new() { FirstOffset = offset, LastOffset = offset, AcknowledgeTypes = { outcome } });
        }

        await ToLeaderAsync(topic, close, 2, each => Check(each.ErrorCode, each.ErrorMessage));
        return job;
    }

    public Task CreateTopicAsync(string name)
    {
        CreateTopicsRequest request = new() { TimeoutMs = TimeoutMs };
        request.Topics.Add(new() { Name = name, NumPartitions = 1, ReplicationFactor = 3 });
        return ToAnyAsync(request, 5, each => Check(each.Topics[0].ErrorCode, each.Topics[0].ErrorMessage));
    }

    public Task DeleteTopicAsync(string name) => ToAnyAsync(
        new DeleteTopicsRequest { TimeoutMs = TimeoutMs, TopicNames = { name } }, 5,
        each => Check(each.Responses[0].ErrorCode, each.Responses[0].ErrorMessage));

    public Task ResetAsync(string group, string topic, long offset)
    {
        AlterShareGroupOffsetsRequest request = new() { GroupId = group };
        request.Topics.Add(new() { TopicName = topic, Partitions = { new() { StartOffset = offset } } });
        return ToCoordinatorAsync(group, request, 0, response =>
        {
            Check(response.ErrorCode, response.ErrorMessage);
            Check(response.Responses[0].Partitions[0].ErrorCode, response.Responses[0].Partitions[0].ErrorMessage);
        });
    }

    private static int FindJob(ReadOnlyMemory<byte> batches, long offset)
    {
        using RecordBatchReader reader = new();
        while (true)
        {
            RecordBatchHeader header = RecordBatchHeader.Read(batches.Span);
            reader.Open(batches[..(int)header.SizeInBytes]);
            while (reader.TryRead(out RecordView record))
            {
                if (header.BaseOffset.Value + record.OffsetDelta == offset)
                    return QueuedMessage.Parse(record.Value, "").Id;
            }

            batches = batches[(int)header.SizeInBytes..];
        }
    }

    private async Task<T> RetryAsync<T>(Func<Task<T>> request)
    {
        for (long began = client.Time.GetTimestamp(); ; await PauseAsync(3 * PollMs))
        {
            try
            {
                return await request();
            }
            catch (RetryException failure) when (client.Time.GetElapsedTime(began) < RetryTimeout)
            {
                client.Note($"retrying after {failure.Message}");
            }
        }
    }

    private Task<T> ToAsync<T>(Func<Task<BrokerId>> find, IRequestFor<T> request, short version, Action<T> check)
        where T : class, IResponse, new() => RetryAsync(async () =>
    {
        T response = await SendAsync(await find(), request, version);
        check(response);
        return response;
    });

    private async Task<T> SendAsync<T>(BrokerId broker, IRequestFor<T> request, short version)
        where T : class, IResponse, new() =>
        (broker == BrokerId.None ? null : await client.TryAskAsync(broker, request, version))
        ?? throw new RetryException($"no response to {request.ApiKey} from broker {broker}");
}
