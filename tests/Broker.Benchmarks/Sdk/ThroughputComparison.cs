using Broker.Client;
using Kafka = Confluent.Kafka;

namespace Broker.Benchmarks.Sdk;

/// <summary>
/// Each client writes a topic and reads it in a group. Producers are timed from their first acknowledgement and
/// consumers from their first record, which excludes connecting and joining.
/// </summary>
internal sealed class ThroughputComparison(BrokerClient client, string servers, int records)
{
    private const int Rounds = 3;
    private const int LingerMs = 5;

    private readonly byte[][] _keys = [.. Enumerable.Range(0, 1024).Select(key => BitConverter.GetBytes(key))];
    private readonly byte[] _value = new byte[100];

    public static async Task<int> RunAsync(string servers, int records)
    {
        await using BrokerClient client = await BrokerClient.ConnectAsync(ClientOptions.For(servers));
        await new ThroughputComparison(client, servers, Math.Max(1, records / 2)).RoundAsync("warm-up");
        List<(string Name, Cost Cost)> results = [];
        for (int round = 0; round < Rounds; round++)
            results.AddRange(await new ThroughputComparison(client, servers, records).RoundAsync($"round-{round}"));

        Console.WriteLine($"librdkafka {Kafka.Library.VersionString}, {Rounds} rounds of {records:N0} records");
        Console.WriteLine("| median (range) | 1,000 records/s | CPU µs/record | managed bytes/record |");
        Console.WriteLine("|---|---|---|---|");
        foreach (var costs in results.GroupBy(result => result.Name, result => result.Cost))
        {
            Console.WriteLine(
                $"| {costs.Key} | {Summary(costs.Select(cost => Math.Round(records / cost.Seconds / 1000)))} "
                + $"| {Summary(costs.Select(cost => cost.CpuSeconds * 1e6 / records))} "
                + $"| {Summary(costs.Select(cost => Math.Round(cost.Bytes / records, 1)))} |");
        }

        return 0;
    }

    private static string Summary(IEnumerable<double> values)
    {
        double[] sorted = [.. values.Order()];
        return $"{sorted[sorted.Length / 2]:0.##} ({sorted[0]:0.##}–{sorted[^1]:0.##})";
    }

    private async Task<(string, Cost)[]> RoundAsync(string name)
    {
        (string ours, string theirs) = ($"sdk-{name}", $"confluent-{name}");
        await client.Admin.CreateTopicAsync(ours, new() { Partitions = 6, ReplicationFactor = 3 });
        await client.Admin.CreateTopicAsync(theirs, new() { Partitions = 6, ReplicationFactor = 3 });
        (string, Cost)[] results =
        [
            ("produce, SDK", await ProduceAsync(ours)),
            ("produce, Confluent.Kafka", await ProduceConfluentAsync(theirs)),
            ("consume, SDK", await ConsumeAsync(ours)),
            ("consume, Confluent.Kafka", ConsumeConfluent(theirs)),
            ("consume, SDK batches", await ConsumeBatchesAsync(ours)),
        ];
        await client.Admin.DeleteTopicAsync(ours);
        await client.Admin.DeleteTopicAsync(theirs);
        return results;
    }

    private async Task<Cost> ProduceAsync(string topic)
    {
        await using var producer =
            client.CreateProducer<byte[], byte[]>(new() { Linger = TimeSpan.FromMilliseconds(LingerMs) });
        await producer.SendAsync(topic, _keys[0], _value);
        Cost start = Cost.Now;
        for (int i = 0; i < records; i++)
            await producer.PostAsync(topic, _keys[i % _keys.Length], _value);
        await producer.FlushAsync();
        return Cost.Now - start;
    }

    private async Task<Cost> ProduceConfluentAsync(string topic)
    {
        using var producer = new Kafka.ProducerBuilder<byte[], byte[]>(new Kafka.ProducerConfig
        {
            BootstrapServers = servers,
            EnableIdempotence = true,
            LingerMs = LingerMs,
            BatchSize = new ProducerOptions().BatchBytes,
            QueueBufferingMaxMessages = records + 1,
            DeliveryReportFields = "none",
        }).Build();
        Kafka.Message<byte[], byte[]> message = new() { Key = _keys[0], Value = _value };
        await producer.ProduceAsync(topic, message);
        Cost start = Cost.Now;
        for (int i = 0; i < records; i++)
        {
            message.Key = _keys[i % _keys.Length];
            producer.Produce(topic, message);
        }

        producer.Flush();
        return Cost.Now - start;
    }

    private async Task<Cost> ConsumeAsync(string topic)
    {
        await using var consumer = client.CreateConsumer<byte[], byte[]>(new() { GroupId = topic });
        consumer.Subscribe(topic);
        await using var reader = consumer.ReadAsync().GetAsyncEnumerator();
        await reader.MoveNextAsync();
        Cost start = Cost.Now;
        for (int i = 0; i < records; i++)
            await reader.MoveNextAsync();
        return Cost.Now - start;
    }

    private async Task<Cost> ConsumeBatchesAsync(string topic)
    {
        await using var consumer =
            client.CreateConsumer(new() { GroupId = $"{topic}-batches" }, Serdes.PooledMemory, Serdes.PooledMemory);
        consumer.Subscribe(topic);
        await using var reader = consumer.ReadBatchesAsync().GetAsyncEnumerator();
        await reader.MoveNextAsync();
        Cost start = Cost.Now;
        for (int read = reader.Current.Count; read <= records; read += reader.Current.Count)
            await reader.MoveNextAsync();
        return Cost.Now - start;
    }

    private Cost ConsumeConfluent(string topic)
    {
        using var consumer = new Kafka.ConsumerBuilder<byte[], byte[]>(new Kafka.ConsumerConfig
        {
            BootstrapServers = servers,
            GroupId = topic,
            AutoOffsetReset = Kafka.AutoOffsetReset.Earliest,

            // The default pauses fetching for a second whenever the local queue is full.
            FetchQueueBackoffMs = 10,
        }).Build();
        consumer.Subscribe(topic);
        consumer.Consume();
        Cost start = Cost.Now;
        for (int i = 0; i < records; i++)
            consumer.Consume();
        Cost cost = Cost.Now - start;
        consumer.Close();
        return cost;
    }
}
