using Broker.Client;
using Broker.Model;
using Kafka = Confluent.Kafka;

namespace Broker.Benchmarks.Sdk;

/// <summary>The CPU time of each client while it waits for the records of many empty partitions.</summary>
internal static class IdleComparison
{
    private const string Topic = "idle";

    private static readonly int[] Partitions = [.. Enumerable.Range(0, 1000)];
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(12);

    public static async Task<int> RunAsync(string servers)
    {
        await using BrokerClient client = await BrokerClient.ConnectAsync(ClientOptions.For(servers));
        await client.Admin.CreateTopicAsync(Topic, new() { Partitions = Partitions.Length, ReplicationFactor = 1 });
        await using (var ours = client.CreateConsumer<byte[], byte[]>())
        {
            await ours.AssignAsync(Partitions.Select(index => new TopicPartition(Topic, index)));
            _ = ours.ConsumeAsync((_, _) => Task.CompletedTask);
            Measure("SDK", () => Thread.Sleep(Period));
        }

        Kafka.ConsumerConfig config = new() { BootstrapServers = servers, GroupId = Topic, EnableAutoCommit = false };
        using (var theirs = new Kafka.ConsumerBuilder<byte[], byte[]>(config).Build())
        {
            theirs.Assign(Partitions.Select(index => new Kafka.TopicPartitionOffset(Topic, index, 0)));
            Measure("Confluent.Kafka", () => theirs.Consume(Period));
        }

        await client.Admin.DeleteTopicAsync(Topic);
        return 0;
    }

    /// <summary>The first wait is a warm-up.</summary>
    private static void Measure(string name, Action wait)
    {
        wait();
        Cost start = Cost.Now;
        wait();
        Cost cost = Cost.Now - start;
        Console.WriteLine($"idle on 1,000 partitions, {name}: {1000 * cost.CpuSeconds / cost.Seconds:0.#} CPU ms/s");
    }
}
