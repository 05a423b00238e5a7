using Broker.Client;
using Broker.Testing;

namespace Broker.Benchmarks.Sdk;

/// <summary>Writes one partition over a slow link, with one batch in flight and with five.</summary>
internal static class PipelineComparison
{
    private const int Records = 3000;

    public static async Task<int> RunAsync()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        await cluster.CreateTopicAsync("distant");
        await using BrokerClient client = await cluster.ConnectAsync();
        await MeasureAsync(client, inFlight: 5);
        using IDisposable delay = cluster.DelayClients(TimeSpan.FromMilliseconds(20));
        (double one, double five) = (await MeasureAsync(client, 1), await MeasureAsync(client, 5));
        Console.WriteLine($"20 ms round trip, 16 KiB batches: {one:N0} records/s with 1 in flight, {five:N0} with 5");
        return 0;
    }

    private static async Task<double> MeasureAsync(BrokerClient client, int inFlight)
    {
        byte[] value = new byte[1000];
        await using var producer =
            client.CreateProducer<byte[], byte[]>(new() { BatchBytes = 16 << 10, MaxInFlightPerPartition = inFlight });
        await producer.SendAsync("distant", null, value);
        Cost start = Cost.Now;
        for (int i = 0; i < Records * inFlight; i++)
            await producer.PostAsync("distant", null, value);
        await producer.FlushAsync();
        return Records * inFlight / (Cost.Now - start).Seconds;
    }
}
