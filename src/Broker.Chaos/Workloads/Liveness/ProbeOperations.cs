using Broker.Chaos.Clients;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Workloads.Liveness;

/// <summary>
/// One of each kind of client operation. Each covers all partitions of a topic that has one per broker, so that it
/// fails while any leader is stuck.
/// </summary>
internal sealed class ProbeOperations(int partitions, TimeSpan timeout)
{
    private const string Topic = "chaos-probes";
    private const string ShareGroup = "chaos-probe-queue";
    private const int MaxJobs = 500;

    private readonly TopicPartition[] _partitions =
        [.. Enumerable.Range(0, partitions).Select(partition => new TopicPartition(Topic, partition))];

    private readonly ValueCounter _values = new();
    private readonly ProducerOptions _plain = new() { Idempotent = false, DeliveryTimeout = timeout };

    public (string Kind, Func<BrokerClient, CancellationToken, Task> RunAsync)[] All =>
    [
        ("produce-acks-0", ProduceAndReadAsync),
        ("produce-acks-1", (client, token) => ProduceAsync(client, _plain with { Acks = Acks.Leader }, token)),
        ("produce-acks-all", (client, token) => ProduceAsync(client, _plain, token)),
        ("idempotent-producer", (client, token) => ProduceAsync(client, _plain with { Idempotent = true }, token)),
        ("fetch", FetchAsync),
        ("group", JoinAndCommitAsync),
        ("transaction", TransactAsync),
        ("queue", ReceiveAndAcceptAsync),
        ("admin", AlterConfigAsync),
    ];

    public async Task PrepareAsync(Stage stage, BrokerClient client, CancellationToken token)
    {
        await client.Admin.CreateTopicAsync(Topic, stage.TopicWith(partitions), token);
        Dictionary<string, string?> configs = new()
        {
            ["share.auto.offset.reset"] = "earliest",
            ["share.heartbeat.interval.ms"] = "1000",
            ["share.session.timeout.ms"] = "6000",
        };
        await client.Queues.ConfigureAsync(ShareGroup, configs, token);
    }

    private async Task<byte[]> SendAsync(Producer producer, CancellationToken token)
    {
        byte[] value = RecordValue.Write(_values.Next());
        await Task.WhenAll(_partitions.Select(
            to => producer.SendAsync(new() { Topic = Topic, Partition = to.Partition, Value = value }, token)));
        return value;
    }

    private async Task ProduceAsync(BrokerClient client, ProducerOptions options, CancellationToken token)
    {
        await using Producer producer = client.CreateProducer(options);
        await SendAsync(producer, token);
    }

    // Without an acknowledgement, only reading the records shows that they were written.
    private async Task ProduceAndReadAsync(BrokerClient client, CancellationToken token)
    {
        var ends = await client.Partitions.ListOffsetsAsync(_partitions, StartPosition.Latest, token: token);
        await using Producer producer = client.CreateProducer(_plain with { Acks = Acks.None });
        await ReadAsync(client, each => StartPosition.At(ends[each]), await SendAsync(producer, token), token);
    }

    private Task FetchAsync(BrokerClient client, CancellationToken token) =>
        ReadAsync(client, _ => StartPosition.Earliest, value: null, token);

    /// <summary>Reads until each partition has returned the value, or any record if that is null.</summary>
    private async Task ReadAsync(
        BrokerClient client, Func<TopicPartition, StartPosition> start, byte[]? value, CancellationToken token)
    {
        HashSet<TopicPartition> missing = [.. _partitions];
        await using Consumer consumer = client.CreateConsumer(new() { MaxPartitionBytes = 4096 });
        await consumer.AssignAsync(_partitions.ToDictionary(each => each, start), token);
        await consumer.ReadAsync(token).FirstAsync(
            record => (value is null || value.AsSpan().SequenceEqual(record.Value))
                && missing.Remove(record.Partition) && missing.Count == 0,
            token);
    }

    private static async Task JoinAndCommitAsync(BrokerClient client, CancellationToken token)
    {
        await using var member = client.CreateConsumer<byte[], byte[]>(
            new() { GroupId = "chaos-probe-group", AutoCommit = false, MaxPartitionBytes = 4096 });
        member.Subscribe(Topic);
        await using var records = member.ReadAsync(token).GetAsyncEnumerator(token);
        if (!await records.MoveNextAsync())
            throw new InDoubtException("the consumer is closed");

        // The record's own offset, so that the next member has a record to read even while writes fail.
        Dictionary<TopicPartition, Offset> offsets = new() { [records.Current.Partition] = records.Current.Offset };
        await member.CommitAsync(offsets, token);
    }

    // Consecutive ids hash to different partitions of the transaction log.
    private Task TransactAsync(BrokerClient client, CancellationToken token) =>
        Task.WhenAll(_partitions.Select(async each =>
        {
            await using Producer producer = client.CreateProducer(new()
            {
                TransactionalId = $"chaos-probe-{each.Partition}",
                DeliveryTimeout = timeout,
                TransactionTimeout = timeout,
            });
            await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(token);
            await SendAsync(producer, token);
            await transaction.CommitAsync(token);
        }));

    private async Task ReceiveAndAcceptAsync(BrokerClient client, CancellationToken token)
    {
        await ProduceAsync(client, _plain, token);
        HashSet<TopicPartition> missing = [.. _partitions];
        await using var worker = client.CreateQueueConsumer(new() { GroupId = ShareGroup });
        worker.Subscribe(Topic);
        while (missing.Count > 0)
        {
            var results = await Task.WhenAll((await worker.ReceiveAsync(MaxJobs, timeout, token)).Select(
                async job => (job.Partition, Result: await job.Lock.AcknowledgeAsync(AckType.Accept))));
            missing.ExceptWith(from job in results where job.Result == AckResult.Confirmed select job.Partition);
        }
    }

    private Task AlterConfigAsync(BrokerClient client, CancellationToken token) => client.Admin.AlterTopicConfigsAsync(
        Topic, new Dictionary<string, string?> { ["retention.ms"] = $"{int.MaxValue + _values.Next()}" }, [], token);
}
