using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Simulation.Invariants.Clients;

namespace Broker.Simulation.Clients;

/// <summary>
/// Routes as librdkafka does: it knows one bootstrap broker, sends Metadata only to brokers that it is already
/// connected to, and stays with a leader until that one returns an error. Without any connection, it prefers a broker
/// that it has never dialled.
/// </summary>
internal sealed class StockClient(KafkaClient client, BrokerId bootstrap, ClientInvariantSet invariants)
{
    private const int BackoffMs = 100;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly SortedSet<BrokerId> _connected = [];
    private readonly SortedSet<BrokerId> _known = [bootstrap];
    private readonly SortedDictionary<PartitionId, BrokerId> _leaders = [];

    /// <summary>The bootstrap connection does not count, because it has no broker id.</summary>
    private readonly SortedSet<BrokerId> _dialled = [];

    /// <summary>The last leader that it accepted. It tries that one again if Metadata has only older epochs.</summary>
    private readonly SortedDictionary<PartitionId, (BrokerId Leader, int Epoch)> _cached = [];
    private readonly SortedDictionary<PartitionId, long> _positions = [];
    private BrokerId _controller = BrokerId.None;

    public KafkaClient Client => client;

    /// <summary>It ignores leaders of older epochs (KIP-320), and follows the hints of Produce (KIP-951).</summary>
    public bool KnowsEpochs { get; init; }

    /// <summary>Retries until a broker has issued a producer id.</summary>
    public async Task<ProducerId> InitProducerAsync()
    {
        while (true)
        {
            if (await SendAsync(AnyBroker(), new InitProducerIdRequest(), 4) is { ErrorCode: ErrorCode.None } response)
            {
                invariants.ProducerGiven(response.ProducerId);
                return response.ProducerId;
            }

            await client.PauseAsync(BackoffMs);
        }
    }

    /// <summary>Retries until a batch is acknowledged, and returns its offset.</summary>
    /// <param name="producer">An id that has not written to the partition, or null for no idempotence.</param>
    public async Task<long> WriteAsync(PartitionLedger partition, ProducerId? producer = null)
    {
        for (ClientBatch? batch = null; ;)
        {
            BrokerId leader = await FindLeaderAsync(partition);
            if (batch is not { IsIdempotent: true })
            {
                batch = new ClientBatch(partition.Id, producer, 0, acks: -1, client.Random) { MayBeWritten = true };
                invariants.Offered(batch);
            }

            var request = new ProduceRequest { Acks = -1, TimeoutMs = 1500 };
            ProduceRequest.TopicProduceData topic = request.TopicData.Add();
            topic.Name = partition.Topic.Name;
            ProduceRequest.PartitionProduceData data = topic.PartitionData.Add();
            (data.Index, data.Records) = (partition.Id.Index, batch.Bytes);
            ProduceResponse.PartitionProduceResponse? result =
                (await SendAsync(leader, request, (short)(KnowsEpochs ? 10 : 7)))?.Responses[0].PartitionResponses[0];
            if (result is { ErrorCode: ErrorCode.None })
            {
                invariants.Acknowledged(partition, batch, new Offset(result.BaseOffset));
                return result.BaseOffset;
            }

            await BackOffAsync(partition);
            if (result?.CurrentLeader is { } hint && hint.LeaderEpoch > _cached.GetValueOrDefault(partition.Id).Epoch)
                (_leaders[partition.Id], _cached[partition.Id]) = (hint.LeaderId, (hint.LeaderId, hint.LeaderEpoch));
        }
    }

    /// <summary>Fetches until it has read beyond the offset; at least once.</summary>
    public Task ReadPastAsync(PartitionLedger partition, long offset) =>
        ReadUntilAsync(partition, (result, position) => result.ErrorCode == ErrorCode.None && position > offset);

    /// <summary>Fetches until its position is the high watermark, even beside an error, and returns it.</summary>
    public Task<long> ReadToEndAsync(PartitionLedger partition) =>
        ReadUntilAsync(partition, (result, position) => position == result.HighWatermark);

    /// <summary>Retries until the group's coordinator has stored an offset.</summary>
    public async Task CommitAsync(string group, PartitionLedger partition)
    {
        while (true)
        {
            if (await SendAsync(AnyBroker(), new FindCoordinatorRequest { Key = group }, 2)
                is { ErrorCode: ErrorCode.None } found)
            {
                var request = new OffsetCommitRequest { GroupId = group };
                OffsetCommitRequest.OffsetCommitRequestTopic topic = request.Topics.Add();
                topic.Name = partition.Topic.Name;
                topic.Partitions.Add().PartitionIndex = partition.Id.Index;

                // librdkafka sends no other requests on its connection to the coordinator.
                OffsetCommitResponse? response = await client.TryAskAsync(found.NodeId, request, 7, Timeout);
                if (response?.Topics[0].Partitions[0].ErrorCode == ErrorCode.None)
                    return;
            }

            await client.PauseAsync(BackoffMs);
        }
    }

    /// <summary>The broker to which it would send an admin change.</summary>
    public async Task<BrokerId> FindControllerAsync(string topic)
    {
        while (await RefreshAsync(topic) is null)
            await client.PauseAsync(BackoffMs);
        return _controller;
    }

    /// <summary>Retries on the broker that Metadata names as the controller, until the topic exists.</summary>
    public async Task CreateTopicAsync(string name, int partitions)
    {
        var request = new CreateTopicsRequest { TimeoutMs = 1500 };
        CreateTopicsRequest.CreatableTopic topic = request.Topics.Add();
        (topic.Name, topic.NumPartitions, topic.ReplicationFactor) = (name, partitions, 3);
        while (await RefreshAsync(name) is not { } metadata || metadata.Topics[0].ErrorCode != ErrorCode.None)
        {
            if (_controller != BrokerId.None)
                await SendAsync(_controller, request, 4);
            await client.PauseAsync(BackoffMs);
        }
    }

    private async Task<long> ReadUntilAsync(
        PartitionLedger partition, Func<FetchResponse.PartitionData, long, bool> isDone)
    {
        while (true)
        {
            BrokerId leader = await FindLeaderAsync(partition);
            long position = _positions.GetValueOrDefault(partition.Id);
            var request = new FetchRequest { MaxWaitMs = 500, MinBytes = 1, MaxBytes = 1000 };
            FetchRequest.FetchTopic topic = request.Topics.Add();
            topic.Topic = partition.Topic.Name;
            FetchRequest.FetchPartition wanted = topic.Partitions.Add();
            (wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes) = (partition.Id.Index, position, 1000);
            FetchResponse.PartitionData? result = (await SendAsync(leader, request, 11))?.Responses[0].Partitions[0];

            // Skips to the last record. A replica without a leader reports one more than it has
            // (docs/design/client-failover.md).
            if (result is { ErrorCode: ErrorCode.None, Records.Memory: { IsEmpty: false } records })
                position = Math.Max(RecordBatchHeader.Read(records.Span).NextOffset.Value, result.HighWatermark - 1);
            else if (result is { ErrorCode: ErrorCode.OffsetOutOfRange })
                position = result.LogStartOffset;
            else if (result is not { ErrorCode: ErrorCode.None })
                await BackOffAsync(partition);
            _positions[partition.Id] = position;
            if (result is not null && isDone(result, position))
                return position;
        }
    }

    private async Task<BrokerId> FindLeaderAsync(PartitionLedger partition)
    {
        while (!_leaders.ContainsKey(partition.Id))
        {
            if (await RefreshAsync(partition.Topic.Name) is { } metadata)
            {
                foreach (MetadataResponse.MetadataResponsePartition each in metadata.Topics[0].Partitions)
                {
                    var id = new PartitionId(partition.Id.Topic, each.PartitionIndex);
                    if (!KnowsEpochs || !_cached.TryGetValue(id, out var cached) || each.LeaderEpoch >= cached.Epoch)
                        _cached[id] = cached = (each.LeaderId, each.LeaderEpoch);
                    if (metadata.Brokers.Any(broker => broker.NodeId == cached.Leader))
                        _leaders[id] = cached.Leader;
                    else
                        _leaders.Remove(id);
                }
            }

            if (!_leaders.ContainsKey(partition.Id))
                await client.PauseAsync(BackoffMs);
        }

        return _leaders[partition.Id];
    }

    private async Task<MetadataResponse?> RefreshAsync(string topic)
    {
        var request = new MetadataRequest { Topics = new(), AllowAutoTopicCreation = false };
        request.Topics.Add().Name = topic;
        MetadataResponse? response = await SendAsync(AnyBroker(), request, (short)(KnowsEpochs ? 9 : 4));
        if (response is not null)
        {
            _known.UnionWith(response.Brokers.Select(broker => broker.NodeId));
            _controller = response.ControllerId;
        }

        return response;
    }

    private BrokerId AnyBroker()
    {
        _connected.RemoveWhere(each => !client.IsConnected(each));
        SortedSet<BrokerId> brokers = _connected.Count > 0 ? _connected
            : _dialled.IsSupersetOf(_known) ? _known
            : [.. _known.Except(_dialled)];
        return brokers.ElementAt(client.Random.Next(brokers.Count));
    }

    private Task BackOffAsync(PartitionLedger partition)
    {
        _leaders.Remove(partition.Id);
        return client.PauseAsync(BackoffMs);
    }

    private async Task<TResponse?> SendAsync<TResponse>(BrokerId broker, IRequestFor<TResponse> request, short version)
        where TResponse : class, IResponse, new()
    {
        bool dialsById = _known.Count > 1 && !client.IsConnected(broker);
        TResponse? response = await client.TryAskAsync(broker, request, version, Timeout);
        client.Note($"{request.ApiKey} to broker {broker}{(response is null ? " fails" : "")}");
        _connected.Add(broker);
        if (dialsById)
            _dialled.Add(broker);
        return response;
    }
}
