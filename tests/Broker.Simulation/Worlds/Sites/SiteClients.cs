using System.Text;
using System.Text.Json;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;
using Broker.Protocol.Messages;
using Broker.Protocol.Records;
using Broker.Simulation.Clients;
using Broker.Tiering.Sites;

namespace Broker.Simulation.Worlds.Sites;

/// <summary>Creates the topics, keeps writing to both sites whichever is active, and reads the records back.</summary>
internal sealed class SiteClients(SiteWorld world)
{
    public const string ProtectedTopic = "archive";

    public static readonly TopicPartition[] Partitions = [new(Topic, 0), new(Topic, 1)];

    private const string Topic = "orders";
    private const int OldRecords = 5;
    private const sbyte BrokerResource = 4;

    private readonly Dictionary<string, TopicId> _ids = [];
    private int _keys;

    public PartitionId IdOf(TopicPartition partition) => new(_ids[partition.Topic], partition.Partition);

    /// <summary>Whether these producers have made the key, and not another client or a coordinator.</summary>
    public static bool IsOwn(string key) => key.Length > 0 && key.All(char.IsAsciiDigit);

    public static IEnumerable<string> KeysOf(ReadOnlyMemory<byte> batch)
    {
        List<string> keys = [];
        using var reader = new RecordBatchReader();
        for (reader.Open(batch); reader.TryRead(out RecordView view);)
            keys.Add(Encoding.UTF8.GetString(view.Key));
        return keys;
    }

    /// <summary>False after a violation.</summary>
    public bool Begin()
    {
        KafkaClient admin = NewClient(world.East, "admin");
        Task created = admin.Begin(() => SetUpAsync(admin));
        if (!world.Await("the topics", () => created.IsCompleted))
            return false;

        foreach (Site site in (Site[])[world.East, world.West])
        {
            foreach (short acks in (short[])[-1, 1])
            {
                foreach (TopicPartition partition in Partitions)
                {
                    KafkaClient producer = NewClient(site, "producer");
                    producer.Begin(() => ProduceAsync(producer, site, partition, acks));
                }
            }
        }

        return true;
    }

    /// <summary>The keys of all records of the active site; null after a violation.</summary>
    public HashSet<string>? ReadAll()
    {
        HashSet<string> keys = [];
        KafkaClient reader = NewClient(world.Active, "reader");
        Task reading = reader.Begin(async () =>
        {
            foreach (TopicPartition partition in Partitions.Append(new(ProtectedTopic, 0)))
                await ReadAsync(reader, partition, keys);
        });
        return world.Await("all records to be read", () => reading.IsCompleted) ? keys : null;
    }

    private KafkaClient NewClient(Site site, string name) => new(name, site.ClientNetwork, site.Ids, world.Findings);

    private async Task SetUpAsync(KafkaClient admin)
    {
        int brokers = world.East.Ids.Length;
        await CreateAsync(admin, Topic, Partitions.Length, Math.Min(3, brokers));
        await CreateAsync(admin, ProtectedTopic, 1, brokers);
        byte[] protection = JsonSerializer.SerializeToUtf8Bytes(
            new(new Protection(ProtectedTopic)), ProtectionOperations.Add.Request);
        AdminRequest protect = new() { Operation = ProtectionOperations.Add.Name, TimeoutMs = 3000, Body = protection };
        Require(admin, (await admin.TryAskAsync(admin.AnyBroker(), protect, 0))?.ErrorCode);

        var alter = new IncrementalAlterConfigsRequest();
        IncrementalAlterConfigsRequest.AlterConfigsResource resource = alter.Resources.Add();
        (resource.ResourceType, resource.ResourceName) = (BrokerResource, $"{admin.AnyBroker()}");
        resource.Configs.Add(new() { Name = "message.max.bytes", Value = "2000000" });
        Require(admin, (await admin.TryAskAsync(admin.AnyBroker(), alter, 1))?.Responses[0].ErrorCode);

        for (int written = 0; written < OldRecords; await admin.PauseAsync(20))
        {
            if (await TryWriteAsync(admin, world.East, new(ProtectedTopic, 0), -1, TimeSpan.FromDays(30)))
                written++;
        }
    }

    private async Task CreateAsync(KafkaClient admin, string name, int partitions, int replicas)
    {
        var request = new CreateTopicsRequest { TimeoutMs = 3000 };
        CreateTopicsRequest.CreatableTopic topic = request.Topics.Add();
        (topic.Name, topic.NumPartitions, topic.ReplicationFactor) = (name, partitions, (short)replicas);
        topic.Configs.Add(new() { Name = "min.insync.replicas", Value = $"{(replicas / 2) + 1}" });
        CreateTopicsResponse? response = await admin.TryAskAsync(admin.AnyBroker(), request, 7);
        Require(admin, response?.Topics[0].ErrorCode);
        _ids[name] = response?.Topics[0].TopicId ?? default;
    }

    private static void Require(KafkaClient admin, ErrorCode? error)
    {
        if (error != ErrorCode.None)
            admin.Complain($"the setup fails without a fault: {error}");
    }

    private async Task ProduceAsync(KafkaClient client, Site site, TopicPartition partition, short acks)
    {
        while (true)
        {
            bool isWritten = await TryWriteAsync(client, site, partition, acks, TimeSpan.Zero);
            await client.PauseAsync(isWritten && world.History.Latest?.Phase != SitePhase.Active ? 40 : 400);
        }
    }

    /// <summary>Sends a new record once, so that the clusters of both sites never get the same one.</summary>
    private async Task<bool> TryWriteAsync(
        KafkaClient client, Site site, TopicPartition partition, short acks, TimeSpan age)
    {
        if (await FindLeaderAsync(client, partition) is not { } leader)
            return false;

        var write = new Write($"{++_keys}", partition, acks, world.Queue.Now);
        using var batch = new RecordBatchBuilder();
        batch.Append((client.Time.GetUtcNow() - age).ToUnixTimeMilliseconds(), Encoding.UTF8.GetBytes(write.Key), null);
        var request = new ProduceRequest { Acks = acks, TimeoutMs = 1500 };
        ProduceRequest.TopicProduceData topic = request.TopicData.Add();
        topic.Name = partition.Topic;
        topic.PartitionData.Add(new() { Index = partition.Partition, Records = batch.Build().ToArray() });
        ProduceResponse? response = await client.TryAskAsync(leader, request, 9);
        if (response?.Responses[0].PartitionResponses[0].ErrorCode != ErrorCode.None)
        {
            client.Forget(IdOf(partition));
            return false;
        }

        world.Ledger.Acknowledged(write, site.Host(leader));
        return true;
    }

    private async Task ReadAsync(KafkaClient client, TopicPartition partition, HashSet<string> keys)
    {
        for (long position = 0, end = long.MaxValue; position < end;)
        {
            var request = new FetchRequest { MaxBytes = 1 << 20 };
            FetchRequest.FetchTopic topic = request.Topics.Add();
            topic.Topic = partition.Topic;
            FetchRequest.FetchPartition wanted = topic.Partitions.Add();
            (wanted.Partition, wanted.FetchOffset, wanted.PartitionMaxBytes) = (partition.Partition, position, 1 << 20);
            FetchResponse.PartitionData? result = await FindLeaderAsync(client, partition) is { } leader
                ? (await client.TryAskAsync(leader, request, 11))?.Responses[0].Partitions[0]
                : null;
            if (result is { ErrorCode: ErrorCode.OffsetOutOfRange } && result.LogStartOffset > position)
            {
                position = result.LogStartOffset;
            }
            else if (result is { ErrorCode: ErrorCode.None })
            {
                end = Math.Min(end, result.HighWatermark);
                for (ReadOnlyMemory<byte> rest = result.Records.Memory; !rest.IsEmpty;)
                {
                    RecordBatchHeader header = RecordBatchHeader.Read(rest.Span);
                    keys.UnionWith(header.Attributes.IsControl ? [] : KeysOf(rest[..(int)header.SizeInBytes]));
                    (position, rest) = (header.NextOffset.Value, rest[(int)header.SizeInBytes..]);
                }
            }
            else
            {
                client.Forget(IdOf(partition));
                await client.PauseAsync(100);
            }
        }
    }

    private async Task<BrokerId?> FindLeaderAsync(KafkaClient client, TopicPartition partition)
    {
        PartitionId id = IdOf(partition);
        try
        {
            if (client.LeaderOf(id).Leader == BrokerId.None)
                await client.DescribeAsync(partition.Topic, client.AnyBroker());
        }
        catch (LinkLostException)
        {
            // The site is a standby, or the broker is down.
        }

        return client.LeaderOf(id).Leader is var leader && leader != BrokerId.None ? leader : null;
    }
}
