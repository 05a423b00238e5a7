using System.Diagnostics;
using Broker.Client;
using Kafka = Confluent.Kafka;

namespace Broker.Benchmarks.Sdk;

/// <summary>Both clients write to one partition, one record at a time, while its leader gets SIGKILL.</summary>
internal static class FailoverComparison
{
    /// <summary>The process ids are in the order of the broker ids, from 1.</summary>
    public static async Task<int> RunAsync(string servers, int[] processIds)
    {
        string topic = $"failover-{Guid.NewGuid():N}";
        await using BrokerClient client = await BrokerClient.ConnectAsync(ClientOptions.For(servers));
        await client.Admin.CreateTopicAsync(topic, new() { Partitions = 1, ReplicationFactor = 3 });
        await using var ours = client.CreateProducer<string, string>();
        using var theirs = new Kafka.ProducerBuilder<string, string>(
                new Kafka.ProducerConfig { BootstrapServers = servers, EnableIdempotence = true, LingerMs = 2 })
            .SetLogHandler((_, message) => Debug.WriteLine(message.Message)).Build();
        Func<Task>[] sends =
            [() => ours.SendAsync(topic, null, "probe"), () => theirs.ProduceAsync(topic, new() { Value = "probe" })];
        await Task.WhenAll(sends.Select(send => send()));

        PartitionDescription partition = await client.Admin.DescribePartitionAsync(new(topic, 0));
        Task killing = KillAsync(processIds[partition.Leader.Value - 1]);
        long[] gaps = await Task.WhenAll(sends.Select(send => LongestGapAsync(send, killing)));
        await killing;
        Console.WriteLine($"Gap after kill -9 of the leader: SDK {gaps[0]} ms, Confluent.Kafka {gaps[1]} ms");
        return 0;
    }

    // The random pause keeps the kill out of phase with the clients' periodic timers.
    private static async Task KillAsync(int processId)
    {
        await Task.Delay(Random.Shared.Next(500, 1500));
        using var leader = Process.GetProcessById(processId);
        leader.Kill();
        await Task.Delay(500);
    }

    private static async Task<long> LongestGapAsync(Func<Task> send, Task until)
    {
        long longest = 0;
        while (!until.IsCompleted)
        {
            var watch = Stopwatch.StartNew();
            await send();
            longest = Math.Max(longest, watch.ElapsedMilliseconds);
        }

        return longest;
    }
}
