using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Simulation.Clients;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;

namespace Broker.Simulation.Tests.Worlds.Corruption;

/// <summary>Simulated brokers with one partition of small segments, and a client that checks what it wrote.</summary>
internal sealed class CorruptionScenario : IDisposable
{
    private const string Topic = "orders";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private readonly KafkaClient _client;
    private readonly List<(long Offset, byte[] Value)> _acknowledged = [];

    public CorruptionScenario(int replicas = 3, int seed = 2, bool isJournaled = true)
    {
        World = new ClusterWorld(seed, WorldOptions.Default with
        {
            HasNemesis = false,
            HasClients = false,
            JournalBytes = isJournaled ? 512 << 10 : 0,
            ScrubInterval = TimeSpan.FromSeconds(8),
        });
        _client = new KafkaClient("client", World.ClientNetwork, [.. Seats.Select(seat => seat.Id)], World.Findings);
        World.StartAll();
        Until(World.AllReady, "the brokers start");
        CreateTopic(replicas);
        Partition = new PartitionId(World.Metadata.Image.FindTopic(Topic)!.Id, 0);
        Produce(2);

        // A clean restart leaves a checkpoint.
        Stop(Shutdown.Clean, [.. Seats]);
        Start([.. Seats]);
        Produce(2);
        Until(World.AllReady, "the brokers restart");
        World.RunFor(TimeSpan.FromMilliseconds(300));
    }

    public ClusterWorld World { get; }

    public PartitionId Partition { get; }

    public IReadOnlyList<BrokerSeat> Seats => World.Seats;

    /// <summary>The broker that acknowledged the last record.</summary>
    public BrokerSeat Leader { get; private set; } = null!;

    public BrokerSeat[] Followers => [.. Replicas.Where(seat => seat != Leader)];

    public string LogDirectory => $"/data/topics/{Partition}";

    private IEnumerable<BrokerSeat> Replicas => World.ReplicasOf(Partition).Select(World.Seat);

    public static void Start(params BrokerSeat[] seats) => Array.ForEach(seats, seat => seat.Start());

    public void Stop(Shutdown how, params BrokerSeat[] seats)
    {
        foreach (BrokerSeat seat in seats)
        {
            if (how == Shutdown.Clean)
            {
                seat.Stop();
            }
            else if (how == Shutdown.Kill)
            {
                seat.Kill();
            }
            else
            {
                // The files are readable again for the test; the next start gets a new boot id.
                seat.PowerOff();
                seat.Disk.KeepsUnflushed = false;
                seat.Disk.Restart();
            }
        }

        Until(() => !seats.Any(seat => seat.IsUp), "the brokers stop");
        Array.ForEach(seats, seat => seat.TakeDiskOut());
    }

    public string[] LogFiles(BrokerSeat seat, string suffix) =>
    [
        .. seat.Disk.ListFiles(LogDirectory).Where(name => name.EndsWith(suffix, StringComparison.Ordinal))
            .Select(name => $"{LogDirectory}/{name}"),
    ];

    public void Produce(int count)
    {
        for (int i = 0; i < count; i++)
            Assert.True(TryProduce(Limit), World.Findings.First ?? "the partition accepts no record");
    }

    public bool TryProduce(TimeSpan timeout)
    {
        byte[] value = new byte[800];
        _client.Random.NextBytes(value);
        using var builder = new RecordBatchBuilder();
        builder.Append(_client.Time.GetUtcNow().ToUnixTimeMilliseconds(), null, value);
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 2000 };
        ProduceRequest.TopicProduceData topic = request.TopicData.Add();
        topic.Name = Topic;
        topic.PartitionData.Add().Records = builder.Build(null, -1, -1).ToArray();
        return Retry(timeout, async seat =>
        {
            ProduceResponse? response = await _client.TryAskAsync(seat.Id, request, 12);
            if (response?.Responses[0].PartitionResponses[0] is not { ErrorCode: ErrorCode.None } result)
                return false;
            _acknowledged.Add((result.BaseOffset, value));
            Leader = seat;
            return true;
        });
    }

    /// <summary>Starts all brokers. Every record must be served at its offset and return to every replica.</summary>
    public void AssertRecovers()
    {
        Start([.. Seats]);
        Produce(1);
        foreach ((long offset, byte[] value) in _acknowledged)
            Assert.True(Fetch(offset).AsSpan().IndexOf(value) >= 0, $"the record at offset {offset} is lost");
        Until(() => Replicas.All(IsRepaired), "all replicas are repaired");
    }

    public void Until(Func<bool> holds, string what) =>
        Assert.True(World.RunUntil(Limit, holds), World.Findings.First ?? $"timed out waiting until {what}");

    public void Dispose() => World.End();

    private bool IsRepaired(BrokerSeat seat) => seat.Counts(Partition)
        && _acknowledged.TrueForAll(record => seat.Disk.IsDurable(LogDirectory, record.Value));

    private void CreateTopic(int replicas)
    {
        var request = new CreateTopicsRequest { TimeoutMs = 3000 };
        CreateTopicsRequest.CreatableTopic topic = request.Topics.Add();
        (topic.Name, topic.NumPartitions, topic.ReplicationFactor) = (Topic, 1, (short)replicas);
        var config = topic.Configs.Add();
        (config.Name, config.Value) = ("segment.bytes", "4500");
        Assert.True(Retry(Limit, async seat => await _client.TryAskAsync(seat.Id, request, 7) is not null
            && World.Metadata.Image.FindTopic(Topic) is not null));
    }

    private byte[] Fetch(long offset)
    {
        var request = new FetchRequest { MaxBytes = 1 };
        FetchRequest.FetchTopic topic = request.Topics.Add();
        topic.Topic = Topic;
        FetchRequest.FetchPartition partition = topic.Partitions.Add();
        (partition.FetchOffset, partition.PartitionMaxBytes) = (offset, 1);
        byte[] batch = [];
        Retry(Limit, async seat =>
        {
            FetchResponse? response = await _client.TryAskAsync(seat.Id, request, 11);
            batch = response?.Responses[0].Partitions[0].Records.Memory.ToArray() ?? [];
            return batch.Length > 0;
        });
        return batch;
    }

    private bool Retry(TimeSpan timeout, Func<BrokerSeat, Task<bool>> attempt)
    {
        long deadline = World.Queue.Now + timeout.Ticks;
        bool succeeded = false;
        Task done = _client.Begin(async () =>
        {
            while (!succeeded && World.Queue.Now < deadline)
            {
                foreach (BrokerSeat seat in Seats.Where(seat => seat.IsUp))
                    succeeded = succeeded || await attempt(seat);
                await _client.PauseAsync(succeeded ? 1 : 100);
            }
        });
        Assert.True(World.RunUntil(timeout + Limit, () => done.IsCompleted), World.Findings.First);
        return succeeded;
    }
}
