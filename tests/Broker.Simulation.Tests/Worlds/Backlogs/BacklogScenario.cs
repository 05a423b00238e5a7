using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Simulation.Clients;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Backlogs;

/// <summary>Simulated brokers with a disk reserve and one partition, which a client fills, drains and purges.</summary>
internal sealed class BacklogScenario : IDisposable
{
    public const string Topic = "jobs";
    public const int Reserve = 2 << 20;
    public const int RecordBytes = 40_000;

    private const sbyte TopicResource = 2;
    private const sbyte GroupResource = 32;

    /// <summary>Far less than the five minutes between retention checks.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(45);

    private readonly KafkaClient _client;
    private int _workers;

    public BacklogScenario(int replicas = 3, params string[] settings)
    {
        World = new ClusterWorld(2, WorldOptions.Default with
        {
            HasNemesis = false,
            HasClients = false,
            JournalBytes = 0,
            ScrubInterval = TimeSpan.Zero,
            DiskReserveBytes = Reserve,
            HasDefaultCleanup = true,
            Settings = settings,
        });
        _client = new KafkaClient("client", World.ClientNetwork, [.. Seats.Select(seat => seat.Id)], World.Findings);
        World.StartAll();
        Until(World.AllReady, "the brokers start");
        var create = new CreateTopicsRequest
        {
            TimeoutMs = 3000,
            Topics = { new() { Name = Topic, NumPartitions = 1, ReplicationFactor = (short)replicas } },
        };
        Send(create, 7, response => response.Topics[0].ErrorCode);
        Partition = new PartitionId(World.Metadata.Image.FindTopic(Topic)!.Id, 0);
    }

    public ClusterWorld World { get; }

    public PartitionId Partition { get; }

    public BrokerSeat[] Seats => [.. World.Seats];

    public BrokerSeat[] Replicas => [.. World.ReplicasOf(Partition).Select(World.Seat)];

    /// <summary>The broker at which the last request succeeded.</summary>
    public BrokerSeat Responder { get; private set; } = null!;

    /// <summary>The offset after the last acknowledged record.</summary>
    public long End { get; private set; }

    /// <summary>Gives each record its own key, so that compaction keeps them all.</summary>
    public bool HasKeys { get; init; }

    public static string DirectoryOf(PartitionId id) => $"/data/topics/{id}";

    public long LogBytes(BrokerSeat seat) => seat.Disk.ListFiles(DirectoryOf(Partition))
        .Sum(name => seat.Disk.Contents($"{DirectoryOf(Partition)}/{name}").LongLength);

    public void Produce(int count, int bytes = RecordBytes)
    {
        for (int i = 0; i < count; i++)
            Assert.True(TryProduce(Limit, bytes), "the partition accepts no record");
    }

    public bool TryProduce(TimeSpan timeout, int bytes = RecordBytes, InitProducerIdResponse? transaction = null)
    {
        using var builder = new RecordBatchBuilder();
        byte[]? key = HasKeys ? BitConverter.GetBytes(End) : null;
        builder.Append(_client.Time.GetUtcNow().ToUnixTimeMilliseconds(), key, new byte[bytes]);
        ReadOnlyMemory<byte> batch = transaction is null
            ? builder.Build()
            : builder.Build(transaction.ProducerId, transaction.ProducerEpoch, 0, isTransactional: true);
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 2000,
            TransactionalId = transaction is null ? null : "transfer",
            TopicData = { new() { Name = Topic, PartitionData = { new() { Records = batch.ToArray() } } } },
        };
        ProduceResponse? result =
            TrySend(request, 9, response => response.Responses[0].PartitionResponses[0].ErrorCode, timeout);
        End = result?.Responses[0].PartitionResponses[0].BaseOffset + 1 ?? End;
        return result is not null;
    }

    /// <summary>Leaves these brokers a megabyte, and produces until records are refused.</summary>
    public void Fill(params BrokerSeat[] seats)
    {
        LeaveFree(Reserve / 2, seats);
        Produce(1);
        while (TryProduce(TimeSpan.FromSeconds(3)))
            Assert.True(End < 1000, "the disks do not fill");
    }

    /// <summary>Shrinks the disks, and restarts the brokers, which read the capacity at startup.</summary>
    public void LeaveFree(int bytes, params BrokerSeat[] seats)
    {
        Array.ForEach(seats, seat => seat.Disk.Capacity = seat.Disk.UsedBytes + bytes);
        Restart(seats);
    }

    public void Restart(params BrokerSeat[] seats)
    {
        Array.ForEach(seats, seat => seat.Kill());
        Array.ForEach(seats, seat => seat.Start());
        Until(World.AllReady, "the brokers restart");
    }

    public void DeleteBefore(long offset) => Send(
        new DeleteRecordsRequest
        {
            TimeoutMs = 2000,
            Topics = { new() { Name = Topic, Partitions = { new() { Offset = offset } } } },
        },
        2,
        response => response.Topics[0].Partitions[0].ErrorCode);

    public void Configure(string key, long value, string topic = Topic) => Alter(TopicResource, topic, key, $"{value}");

    public void EnableCompaction() => Alter(TopicResource, Topic, "cleanup.policy", "compact");

    public void StartQueueAtEarliest() => Alter(GroupResource, "workers", ShareConfigTable.AutoOffsetReset, "earliest");

    /// <summary>Receives and accepts one job as a new worker. Returns its offset, or null on a timeout.</summary>
    public long? Work(TimeSpan? timeout = null)
    {
        long? offset = null;
        return Retry(timeout ?? Limit, async seat => (offset = await WorkAsync(seat.Id)) is not null) ? offset : null;
    }

    public void FindCoordinator(string key, sbyte type = 0) =>
        Send(new FindCoordinatorRequest { Key = key, KeyType = type }, 3, response => response.ErrorCode);

    public bool TryCommit(string group, long offset, TimeSpan? timeout = null)
    {
        var request = new OffsetCommitRequest { GroupId = group, MemberId = "", Topics = { new() { Name = Topic } } };
        request.Topics[0].Partitions.Add(new() { CommittedOffset = offset, CommittedMetadata = new('m', 4000) });
        return TrySend(request, 8, response => response.Topics[0].Partitions[0].ErrorCode, timeout) is not null;
    }

    public long CommittedOffset(string group) =>
        Send(new OffsetFetchRequest { GroupId = group, Topics = null }, 7, response => response.ErrorCode)
            .Topics[0].Partitions[0].CommittedOffset;

    /// <summary>Returns the first batch at an offset, as a read_committed consumer.</summary>
    public RecordBatchHeader Read(long offset)
    {
        var request = new FetchRequest { MaxBytes = 1, IsolationLevel = 1, Topics = { new() { Topic = Topic } } };
        request.Topics[0].Partitions.Add(new() { FetchOffset = offset, PartitionMaxBytes = 1 });
        FetchResponse fetched = Send(request, 11, response =>
            response.Responses[0].Partitions[0].Records.Memory.IsEmpty ? ErrorCode.RequestTimedOut : ErrorCode.None);
        return RecordBatchHeader.Read(fetched.Responses[0].Partitions[0].Records.Memory.Span);
    }

    /// <summary>Sends the request to each broker in turn until one returns no error.</summary>
    public T Send<T>(IRequestFor<T> request, short version, Func<T, ErrorCode> errorOf)
        where T : class, IResponse, new()
    {
        SortedSet<ErrorCode> errors = [];
        T? result = TrySend(request, version, response =>
        {
            errors.Add(errorOf(response));
            return errorOf(response);
        });
        Assert.True(result is not null, $"{request.GetType().Name} failed: {string.Join(", ", errors)}");
        return result;
    }

    public void Until(Func<bool> holds, string what)
    {
        for (long end = World.Queue.Now + Limit.Ticks; !holds(); World.RunFor(TimeSpan.FromMilliseconds(250)))
        {
            Assert.Null(World.Findings.First);
            Assert.True(World.Queue.Now < end, $"timed out waiting until {what}");
        }
    }

    public void Dispose() => World.End();

    private async Task<long?> WorkAsync(BrokerId broker)
    {
        var fetch = new ShareFetchRequest
        {
            GroupId = "workers",
            MemberId = $"worker-{_workers++}",
            MaxWaitMs = 200,
            MinBytes = 1,
            MaxRecords = 1,
            BatchSize = 1,
            Topics = { new() { TopicId = Partition.Topic, Partitions = { new() } } },
        };
        ShareFetchResponse? fetched = await _client.TryAskAsync(broker, fetch, 2);
        if (fetched?.Responses.FirstOrDefault()?.Partitions[0].AcquiredRecords.FirstOrDefault() is not { } job)
            return null;

        var accept = new ShareAcknowledgeRequest
        {
            GroupId = fetch.GroupId,
            MemberId = fetch.MemberId,
            ShareSessionEpoch = -1,
            Topics = { new() { TopicId = Partition.Topic, Partitions = { new() } } },
        };
        accept.Topics[0].Partitions[0].AcknowledgementBatches.Add(
            new() { FirstOffset = job.FirstOffset, LastOffset = job.LastOffset, AcknowledgeTypes = { 1 } });
        ShareAcknowledgeResponse? accepted = await _client.TryAskAsync(broker, accept, 2);
        return accepted?.Responses.FirstOrDefault()?.Partitions[0].ErrorCode == ErrorCode.None ? job.FirstOffset : null;
    }

    private void Alter(sbyte type, string name, string key, string value)
    {
        var request = new IncrementalAlterConfigsRequest();
        request.Resources.Add(
            new() { ResourceType = type, ResourceName = name, Configs = { new() { Name = key, Value = value } } });
        Send(request, 1, response => response.Responses[0].ErrorCode);
    }

    private T? TrySend<T>(IRequestFor<T> request, short version, Func<T, ErrorCode> errorOf, TimeSpan? timeout = null)
        where T : class, IResponse, new()
    {
        T? response = null;
        return Retry(timeout ?? Limit, async seat =>
            (response = await _client.TryAskAsync(seat.Id, request, version)) is not null
            && errorOf(response) == ErrorCode.None) ? response : null;
    }

    private bool Retry(TimeSpan timeout, Func<BrokerSeat, Task<bool>> attempt)
    {
        long deadline = World.Queue.Now + timeout.Ticks;
        bool succeeded = false;
        Task done = _client.Begin(async () =>
        {
            while (World.Queue.Now < deadline)
            {
                foreach (BrokerSeat seat in Seats.Where(seat => seat.IsUp).OrderBy(seat => seat != Responder))
                {
                    if (!await attempt(seat))
                        continue;
                    (succeeded, Responder) = (true, seat);
                    return;
                }

                await _client.PauseAsync(500);
            }
        });
        Assert.True(World.RunUntil(timeout + Limit, () => done.IsCompleted), World.Findings.First);
        return succeeded;
    }
}
