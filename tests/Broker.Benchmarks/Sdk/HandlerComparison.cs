using Broker.Client;
using Broker.Client.Hosting;
using Broker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Broker.Benchmarks.Sdk;

/// <summary>Copies a topic with a plain hosted handler and with an exactly-once one, with default options.</summary>
internal static class HandlerComparison
{
    private const int Partitions = 6;

    public static async Task<int> RunAsync()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await using BrokerClient client = await cluster.ConnectAsync();
        Load[] loads = [new("warm-up", 5000, 100, 0), new("small", 50_000, 100, 0), new("large", 3000, 50_000, 0),
            new("slow", 10_000, 100, 10)];
        foreach (Load load in loads)
        {
            await cluster.CreateTopicAsync(load.Topic, Partitions);
            await using (var producer = client.CreateProducer<string, byte[]>())
            {
                for (int i = 0; i < load.Records; i++)
                    await producer.PostAsync(load.Topic, $"{i}", new byte[load.Bytes]);
            }

            double plain = await MeasureAsync(cluster, client, load, isExactlyOnce: false);
            double once = await MeasureAsync(cluster, client, load, isExactlyOnce: true);
            Console.WriteLine(
                $"{load.Topic}, {load.Bytes:N0} bytes, {load.WorkMs} ms of work: {plain:N0} records/s plain, "
                + $"{once:N0} exactly once ({once / plain:F2})");
        }

        return 0;
    }

    /// <summary>The time is from the first call until a consumer of committed records has read the last copy.</summary>
    private static async Task<double> MeasureAsync(
        TestCluster cluster, BrokerClient client, Load load, bool isExactlyOnce)
    {
        Run run = new(load, $"{load.Topic}-{isExactlyOnce}");
        await cluster.CreateTopicAsync(run.Output, Partitions);
        await using var copies = client.CreateConsumer<string, byte[]>(new() { GroupId = $"{run.Output}-check" });
        copies.Subscribe(run.Output);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        BrokerBuilder broker =
            builder.Services.AddSingleton(run).AddBroker(cluster.BootstrapServers).AddProducer<string, byte[]>();
        _ = isExactlyOnce
            ? broker.AddExactlyOnceHandler<string, byte[], Copier>(load.Topic, run.Output)
            : broker.AddHandler<string, byte[], Copier>(load.Topic, run.Output);
        using IHost host = builder.Build();
        await host.StartAsync();
        await copies.ReadAsync().Take(load.Records).CountAsync();
        double seconds = (Cost.Now - run.Start.Value).Seconds;
        await host.StopAsync();
        return load.Records / seconds;
    }

    private sealed record Load(string Topic, int Records, int Bytes, int WorkMs);

    private sealed record Run(Load Load, string Output)
    {
        public Lazy<Cost> Start { get; } = new(() => Cost.Now);
    }

    private sealed class Copier(Run run, IBrokerProducer<string, byte[]> output) : IRecordHandler<string, byte[]>
    {
        public async Task HandleAsync(ConsumedRecord<string, byte[]> record, CancellationToken token)
        {
            _ = run.Start.Value;
            await Task.Delay(run.Load.WorkMs, token);
            await output.SendAsync(run.Output, record.Key, record.Value, token);
        }
    }
}
