using System.Buffers.Binary;
using System.Text;
using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Compression;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Simulation.Invariants.Clients;

namespace Broker.Simulation.Clients.Queues;

/// <summary>One share group with a dead-letter topic: a producer of plain, delayed and expiring records, and workers.
/// </summary>
internal sealed class QueueWorkload
{
    public const string Topic = "jobs";
    public const string Group = "workers";
    public const string Results = "results";
    public const int DeliveryLimit = 3;

    private const string DeadLetters = "dead-jobs";
    private const int Partitions = 2;
    private const int GroupsPerPartition = 12;
    private const int Workers = 5;
    private const int TransactionalWorkers = 4;

    private readonly KafkaClient _client;
    private readonly List<(KafkaClient Client, Func<Task> Step)> _loops = [];
    private readonly bool _hasTransactions;
    private TopicId? _topic;
    private TopicId? _results;
    private TopicId? _deadLetters;
    private bool _isConfigured;

    public QueueWorkload(
        Func<string, KafkaClient> newClient, bool hasTransactions, Func<BrokerId, PartitionId, int?> epochAt)
    {
        (_client, _hasTransactions) = (newClient("queue"), hasTransactions);
        Ledger = new QueueLedger(_client.Complain);
        for (int i = 1; i <= Workers; i++)
        {
            (KafkaClient heartbeats, KafkaClient fetches) = (newClient($"queue-member-{i}"), newClient($"worker-{i}"));
            var member = new QueueMember(heartbeats);
            _loops.Add((heartbeats, member.HeartbeatAsync));
            QueueTransactor? transactor = hasTransactions && i <= TransactionalWorkers
                ? new QueueTransactor(fetches, Ledger, () => new PartitionId(_results!.Value, 0))
                : null;
            _loops.Add((fetches, new QueueWorker(fetches, member, Ledger, epochAt, transactor).WorkAsync));
        }
    }

    public QueueLedger Ledger { get; }

    /// <summary>Whether records have ordered groups and priorities.</summary>
    public bool IsOrdered { get; init; }

    public Task Run(Func<bool> isOver) => _client.Begin(async () =>
    {
        await RepeatAsync(ConfigureAsync, () => _isConfigured || isOver());
        if (_isConfigured)
            await WithWorkersAsync(() => RepeatAsync(() => ProduceAsync(_client.Random.Next(Partitions)), isOver));
    });

    /// <summary>Adds records to every partition, drains the queue, and accounts for every record.</summary>
    public Task Verify() => _client.Begin(async () =>
    {
        await RepeatAsync(ConfigureAsync, () => _isConfigured);
        await WithWorkersAsync(async () =>
        {
            foreach (int partition in Enumerable.Range(0, Partitions))
                await RetryAsync(() => ProduceAsync(partition));
            await RetryAsync(IsDrainedAsync);
        });
        if (_hasTransactions)
            await RetryAsync(ReadResultsAsync);
        await RetryAsync(async () =>
        {
            // The leader of an earlier verification may be a lagging follower by now.
            _client.Forget(new(_deadLetters!.Value, 0));
            if (await new KeyedReader(_client, DeadLetters).ReadAsync(new(_deadLetters!.Value, 0)) is not { } read)
                return false;
            Ledger.Drained(read.Records.Select(record => record.Key).ToHashSet());
            return true;
        });
    });

    private static async Task RepeatAsync(Func<Task> step, Func<bool> isDone)
    {
        while (!isDone())
            await step();
    }

    private async Task RetryAsync(Func<Task<bool>> attempt)
    {
        while (!await attempt())
            await _client.PauseAsync(100);
    }

    private async Task WithWorkersAsync(Func<Task> work)
    {
        bool isDone = false;
        Task[] running = [.. _loops.Select(loop => loop.Client.Begin(() => RepeatAsync(loop.Step, () => isDone)))];
        await work();
        isDone = true;
        foreach (Task loop in running)
            await loop;
    }

    private async Task ConfigureAsync()
    {
        await _client.PauseAsync(20);
        _topic ??= await CreateAsync(Topic, Partitions);
        _deadLetters ??= await CreateAsync(DeadLetters, 1);
        if (_hasTransactions && (_results ??= await CreateAsync(Results, 1)) is null)
            return;
        var request = new IncrementalAlterConfigsRequest();
        request.Resources.Add(new()
        {
            ResourceType = 32,
            ResourceName = Group,
            Configs =
            {
                new() { Name = ShareConfigTable.AutoOffsetReset, Value = "earliest" },
                new() { Name = ShareConfigTable.DeadLetterTopic, Value = DeadLetters },
                new() { Name = ShareConfigTable.DeliveryCountLimit, Value = $"{DeliveryLimit}" },
                new() { Name = ShareConfigTable.LockDurationMs, Value = $"{QueueLedger.LockMs}" },
                new() { Name = ShareConfigTable.RetryBackoffMs, Value = $"{QueueLedger.BackoffMs}" },
                new() { Name = ShareConfigTable.HeartbeatIntervalMs, Value = "100" },
                new() { Name = ShareConfigTable.SessionTimeoutMs, Value = "1000" },
            },
        });
        foreach ((string name, string value) in QueueConfigs.NewGroupConfigs.Where(_ => IsOrdered).OrderBy(c => c.Key))
            request.Resources[0].Configs.Add(new() { Name = name, Value = value });
        _isConfigured = _topic is not null && _deadLetters is not null
            && (await _client.TryAskAsync(_client.AnyBroker(), request, 1))?.Responses[0].ErrorCode == ErrorCode.None;
    }

    private async Task<TopicId?> CreateAsync(string name, int partitions)
    {
        var request = new CreateTopicsRequest { TimeoutMs = 3000 };
        CreateTopicsRequest.CreatableTopic topic = request.Topics.Add();
        (topic.Name, topic.NumPartitions, topic.ReplicationFactor) = (name, partitions, 3);
        topic.Configs.Add(new() { Name = "segment.bytes", Value = "8192" });
        await _client.TryAskAsync(_client.AnyBroker(), request, 7);
        return await _client.FindTopicAsync(name);
    }

    private async Task<bool> ProduceAsync(int index)
    {
        await _client.PauseAsync(15);
        var partition = new PartitionId(_topic!.Value, index);
        if (await _client.FindLeaderAsync(partition) is not { } leader)
            return false;

        using var batch = new RecordBatchBuilder(_client.Queue.Chance(0.3) ? CompressionType.Lz4 : default);
        List<int> ids = [.. Enumerable.Range(0, _client.Random.Next(1, 7)).Select(_ => AppendRecord(batch, index))];
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 1500 };
        request.TopicData.Add(
            new() { Name = Topic, PartitionData = { new() { Index = index, Records = batch.Build().ToArray() } } });
        ProduceResponse? response = await _client.TryAskAsync(leader, request, 9);
        bool isStored = response?.Responses[0].PartitionResponses[0].ErrorCode == ErrorCode.None;
        if (isStored)
            ids.ForEach(Ledger.Produced);
        else
            _client.Forget(partition);
        return isStored;
    }

    private int AppendRecord(RecordBatchBuilder batch, int partition)
    {
        long now = _client.Time.GetUtcNow().ToUnixTimeMilliseconds();
        int delay = _client.Queue.Chance(0.25) ? _client.Random.Next(1, 2000) : 0;
        List<KeyValuePair<string, byte[]?>> headers = [];
        if (delay > 0)
            headers.Add(new(QueueHeaders.Delay, Encoding.ASCII.GetBytes($"{delay}")));
        if (_client.Queue.Chance(0.1))
            headers.Add(new(QueueHeaders.TimeToLive, Encoding.ASCII.GetBytes($"{delay + _client.Random.Next(200)}")));

        int? group = IsOrdered && _client.Queue.Chance(delay > 0 ? 0.03 : 0.3)
            ? (partition * GroupsPerPartition) + _client.Random.Next(GroupsPerPartition)
            : null;
        if (group is not null)
            headers.Add(new(QueueHeaders.GroupId, Encoding.ASCII.GetBytes($"{group}")));
        if (IsOrdered && _client.Queue.Chance(0.1))
            headers.Add(new(QueueHeaders.Priority, Encoding.ASCII.GetBytes($"{_client.Random.Next(10)}")));

        int id = Ledger.Add(now + delay, group);
        byte[] key = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(key, id);
        batch.Append(now, key, new byte[sizeof(long)], headers);
        return id;
    }

    private async Task<bool> ReadResultsAsync()
    {
        if (await new CommittedReader(_client, Results).ReadAsync(new(_results!.Value, 0)) is not (var results, false))
            return false;
        Ledger.Published(results);
        return true;
    }

    private async Task<bool> IsDrainedAsync()
    {
        var request = new DescribeShareGroupOffsetsRequest { Groups = { new() { GroupId = Group, Topics = null } } };
        DescribeShareGroupOffsetsResponse? response = await _client.SendToCoordinatorAsync(request);
        return response?.Groups[0].Topics.SelectMany(topic => topic.Partitions)
            .Count(partition => partition is { Lag: 0, PendingDeadLetters: 0 }) == Partitions;
    }
}
