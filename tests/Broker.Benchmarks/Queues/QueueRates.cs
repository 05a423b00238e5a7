using System.Diagnostics;
using System.Text;
using Broker.Client;
using Broker.Protocol.Records;

namespace Broker.Benchmarks.Queues;

/// <summary>How fast four SDK workers drain one partition of 100-byte jobs, with and without ordered groups.</summary>
internal static class QueueRates
{
    private const int Workers = 4;
    private const int Groups = 1000;
    private const int Rounds = 3;

    /// <summary>A share group on an ordinary topic has no index, and does not mark repeats.</summary>
    private static readonly string[] Kinds = ["share-group", "plain-queue", "groups-in-turn", "groups-at-random"];

    public static async Task<int> RunAsync(string servers, int jobs)
    {
        await using BrokerClient client = await BrokerClient.ConnectAsync(ClientOptions.For(servers));
        var rates = Kinds.ToDictionary(kind => kind, _ => new List<double>());
        for (int round = 0; round <= Rounds; round++)
        {
            foreach (string kind in Kinds)
                rates[kind].Add(await MeasureAsync(client, kind, $"{kind}-{round}", jobs));
        }

        foreach (string kind in Kinds)
        {
            string all = string.Join(", ", rates[kind].Skip(1).Select(rate => $"{rate:F0}"));
            Console.WriteLine($"{kind}: {Median(kind):F0} jobs/s, {Median(kind) / Median(Kinds[1]):F2}x ({all})");
        }

        return 0;

        // The first round warms up.
        double Median(string kind) => rates[kind].Skip(1).Order().ElementAt(Rounds / 2);
    }

    public static async Task FillAsync(BrokerClient client, string queue, int jobs, string header, Func<int, int> of)
    {
        await using var producer = client.CreateProducer<byte[], byte[]>();
        ProducerRecord<byte[], byte[]> job = new(queue, [], new byte[100]);
        for (int i = 0; i < jobs; i++)
            await producer.PostAsync(job with { Headers = [new(header, Encoding.ASCII.GetBytes($"{of(i)}"))] });
        await producer.FlushAsync();
    }

    private static async Task<double> MeasureAsync(BrokerClient client, string kind, string name, int jobs)
    {
        if (kind == "share-group")
            await client.Admin.CreateTopicAsync(name, new() { Partitions = 1 });
        else
            await client.Queues.CreateAsync(name, new() { Partitions = 1 });
        string header = kind.StartsWith("groups", StringComparison.Ordinal) ? QueueHeaders.GroupId : "customer-number";
        var random = new Random(1);
        await FillAsync(client, name, jobs, header, i => (kind == "groups-at-random" ? random.Next() : i) % Groups);

        (long start, long end, int left) = (0, 0, jobs);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        await Task.WhenAll(Enumerable.Range(0, Workers).Select(_ => WorkAsync()));
        return jobs / Stopwatch.GetElapsedTime(start, end).TotalSeconds;

        async Task WorkAsync()
        {
            await using var worker =
                client.CreateQueueConsumer<byte[], byte[]>(new() { GroupId = name, DefaultToEarliest = true });
            worker.Subscribe(name);
            while (Volatile.Read(ref left) > 0)
            {
                if (await worker.ReceiveAsync(1000, TimeSpan.FromMilliseconds(100), limit.Token) is not [_, ..] batch)
                    continue;
                Interlocked.CompareExchange(ref start, Stopwatch.GetTimestamp(), 0);
                foreach (var job in batch)
                    job.Accept();
                if (Interlocked.Add(ref left, -batch.Count) <= 0)
                    end = Stopwatch.GetTimestamp();
            }
        }
    }
}
