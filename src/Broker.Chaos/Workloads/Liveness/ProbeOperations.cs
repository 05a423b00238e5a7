using Broker.Chaos.Clients;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Workloads.Liveness;

internal delegate Task ProbeAction(BrokerClient client, CancellationToken token);

/// <summary>
/// One of each kind of client operation. Each covers all partitions of a topic that has one per broker, so that it
/// fails while any leader is stuck.
/// </summary>
/// <param name="names">The start of its group ids and transactional ids.</param>
internal sealed class ProbeOperations(int partitions, int groups, TimeSpan timeout, string names = Probes.Prefix)
{
    public const string Topic = Probes.Prefix + "s";

    private const string ShareGroup = Probes.Prefix + "-queue";
    private const int MaxJobs = 500;

    private readonly TopicPartition[] _partitions =
        [.. Enumerable.Range(0, partitions).Select(partition => new TopicPartition(Topic, partition))];

    private readonly ProducerOptions _plain = new() { Idempotent = false, DeliveryTimeout = timeout };
    private int _unfinishedGroups;
    private bool _hasShareGroup;

    public ProducerOptions Idempotent => _plain with { Idempotent = true };

    public (string Kind, ProbeAction RunAsync)[] All =>
    [
        ("produce-acks-all", (client, token) => ProduceAsync(client, _plain, token)),
        ("produce-acks-0", ProduceAndReadAsync),
        ("produce-acks-1", (client, token) => ProduceAsync(client, _plain with { Acks = Acks.Leader }, token)),
        ("idempotent-producer", (client, token) => ProduceAsync(client, Idempotent, token)),
        ("fetch", FetchAsync),
        ("group", JoinAndCommitAsync),
        ("transaction", TransactAsync),
        ("queue", ReceiveAndAcceptAsync),
        ("admin", AlterConfigAsync),
    ];

    private ValueCounter Values { get; init; } = new();

    /// <summary>The same operations with other groups and transactional ids, so that both can run at once.</summary>
    public ProbeOperations WithNames(string infix) =>
        new(partitions, groups, timeout, $"{names}-{infix}") { Values = Values };

    // The brokers' defaults could delete the records that probes read, or refuse records without a key.
    public Task CreateTopicAsync(BrokerClient client, CancellationToken token)
    {
        Dictionary<string, string?> configs = new()
        {
            ["cleanup.policy"] = "delete",
            ["retention.bytes"] = "-1",
            ["retention.ms"] = "-1",
        };
        return client.Admin.CreateTopicAsync(Topic, new() { Partitions = partitions, Configs = configs }, token);
    }

    /// <summary>Writes a new value to every partition, and returns it.</summary>
    public async Task<byte[]> SendAsync(Producer producer, CancellationToken token)
    {
        byte[] value = RecordValue.Write(Values.Next());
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

    private async Task ReadAsync(
        BrokerClient client, Func<TopicPartition, StartPosition> start, byte[]? value, CancellationToken token)
    {
        await using Consumer consumer = client.CreateConsumer(new() { MaxPartitionBytes = 4096 });
        await AssignAsync(consumer, start, token);
        await ReadAsync(consumer, value, token);
    }

    public async Task AssignAsync(
        Consumer consumer, Func<TopicPartition, StartPosition> start, CancellationToken token) =>
        await consumer.AssignAsync(_partitions.ToDictionary(each => each, start), token);

    /// <summary>Reads until each partition has returned the value, or any record if that is null.</summary>
    public async Task ReadAsync(Consumer consumer, byte[]? value, CancellationToken token)
    {
        HashSet<TopicPartition> missing = [.. _partitions];
        await consumer.ReadAsync(token).FirstAsync(
            record => (value is null || value.AsSpan().SequenceEqual(record.Value))
                && missing.Remove(record.Partition) && missing.Count == 0,
            token);
    }

    public async Task JoinAndCommitAsync(BrokerClient client, CancellationToken token)
    {
        // A member that could not leave holds its partitions until its session expires, so the attempt after a failure
        // uses new groups. "Aa" and "BB" have the same hash, which keeps those groups on the same coordinators.
        int generation = Interlocked.Increment(ref _unfinishedGroups) - 1;
        string infix = string.Concat(Enumerable.Range(0, 8).Select(bit => (generation >> bit & 1) == 0 ? "Aa" : "BB"));
        await Task.WhenAll(
            Enumerable.Range(0, groups).Select(group => JoinAndCommitAsync(client, $"{names}-{infix}-{group}", token)));

        // An attempt that ends after its timeout must not release the groups of a later one.
        token.ThrowIfCancellationRequested();
        Interlocked.CompareExchange(ref _unfinishedGroups, generation, generation + 1);
    }

    private static async Task JoinAndCommitAsync(BrokerClient client, string group, CancellationToken token)
    {
        await using var member = client.CreateConsumer<byte[], byte[]>(
            new() { GroupId = group, AutoCommit = false, MaxPartitionBytes = 4096 });
        member.Subscribe(Topic);
        await using var records = member.ReadAsync(token).GetAsyncEnumerator(token);
        if (!await records.MoveNextAsync())
            throw new InDoubtException("the consumer is closed");

        // The record's own offset, so that the next member has a record to read even while writes fail.
        Dictionary<TopicPartition, Offset> offsets = new() { [records.Current.Partition] = records.Current.Offset };
        await member.CommitAsync(offsets, token);
    }

    // Consecutive ids hash to different partitions of the transaction log.
    public Task TransactAsync(BrokerClient client, CancellationToken token) =>
        Task.WhenAll(_partitions.Select(async each =>
        {
            await using Producer producer = client.CreateProducer(new()
            {
                TransactionalId = $"{names}-{each.Partition}",
                DeliveryTimeout = timeout,
                TransactionTimeout = timeout,
            });
            await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(token);
            await SendAsync(producer, token);
            await transaction.CommitAsync(token);
        }));

    private async Task ReceiveAndAcceptAsync(BrokerClient client, CancellationToken token)
    {
        if (!_hasShareGroup)
        {
            Dictionary<string, string?> configs = new()
            {
                ["share.auto.offset.reset"] = "earliest",
                ["share.heartbeat.interval.ms"] = "1000",
                ["share.session.timeout.ms"] = "6000",
            };
            await client.Queues.ConfigureAsync(ShareGroup, configs, token);
            _hasShareGroup = true;
        }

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
        Topic, new Dictionary<string, string?> { ["retention.ms"] = $"{int.MaxValue + Values.Next()}" }, [], token);
}
