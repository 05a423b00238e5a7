using Broker.Client.Queues;
using Broker.Testing;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Defaults.Application;

namespace Broker.Client.Hosting.Tests.Defaults;

/// <summary>None of these tests waits for the handler: the advance must.</summary>
[Trait("Tier", "Default")]
public sealed class AdvanceOrderTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Jobs_arrive_in_the_order_of_their_due_times_and_before_they_expire(int brokers)
    {
        await using TestCluster cluster = await StartClusterAsync(brokers);
        Application worker = new();
        using IHost host = await StartWorkerAsync(cluster, worker, "jobs", new() { Partitions = 2 });
        await SendAsync(cluster, Job("cancel", 4), Job("remind", 2), Job("offer", 1).WithTimeToLive(3 * Hour));

        await cluster.AdvanceAsync(TimeSpan.FromDays(365), Token);

        Assert.Equal(["offer", "remind", "cancel"], worker.Seen);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Any_way_of_splitting_an_advance_gives_the_deliveries_of_the_model(int seed)
    {
        // Every event has its own minute, so the real time that the test takes cannot change their order.
        Random random = new(seed);
        (int Due, int Failures, int Ttl)[] jobs =
        [
            .. Enumerable.Range(1, 6).Select(n =>
                ((60 * random.Next(10)) + (5 * n), random.Next(4), (60 * random.Next(1, 16)) + 57)),
        ];
        const int Minutes = 12 * 60;
        string[] model =
        [
            .. from job in jobs.Index()
               from attempt in Enumerable.Range(0, Math.Min(job.Item.Failures + 1, 3))
               let at = job.Item.Due + (60 * attempt)
               where at < Math.Min(job.Item.Ttl, Minutes)
               orderby at
               select $"{job.Index}",
        ];
        await using TestCluster cluster = await StartClusterAsync();

        foreach (int parts in (int[])[1, 2, 7])
        {
            string queue = $"jobs{parts}";
            Dictionary<int, int> calls = [];
            Application worker = new()
            {
                Handle = (value, _) => int.Parse(value, null) is var n
                    && (calls[n] = calls.GetValueOrDefault(n) + 1) <= jobs[n].Failures
                        ? throw new IOException("failed")
                        : Task.CompletedTask,
            };
            QueueSettings settings =
                new() { Partitions = 2, DeliveryLimit = 3, RetryBackoff = Hour, RetryBackoffMax = Hour };
            using IHost host = await StartWorkerAsync(cluster, worker, queue, settings);
            await SendAsync(cluster, [.. jobs.Select((job, n) =>
                new ProducerRecord<string, string>(queue, $"{n}", $"{n}")
                    .WithDelay(TimeSpan.FromMinutes(job.Due)).WithTimeToLive(TimeSpan.FromMinutes(job.Ttl)))]);

            int[] cuts = [0, .. Enumerable.Range(1, parts - 1).Select(_ => random.Next(Minutes)).Order(), Minutes];
            foreach ((int from, int to) in cuts.Zip(cuts.Skip(1)))
                await cluster.AdvanceAsync(TimeSpan.FromMinutes(to - from), Token);

            Assert.Equal(model, worker.Seen);
            await host.StopAsync(Token);
        }
    }

    [Fact]
    public async Task Work_in_flight_finishes_first_and_a_job_that_waits_on_the_clock_keeps_its_lock()
    {
        await using TestCluster cluster = await StartClusterAsync();
        Application worker = new() { Handle = HandleAsync };
        using IHost host = await StartWorkerAsync(cluster, worker, "jobs", new() { Partitions = 1 });
        await SendAsync(cluster, Job("first", 0));

        await cluster.AdvanceAsync(3 * Hour, Token);

        Assert.Equal(["first", "long", "last"], worker.Seen);

        async Task HandleAsync(string value, CancellationToken token)
        {
            if (value == "last")
                return;
            await (value == "first" ? Task.Delay(300, token) : Task.Delay(Hour / 2, cluster.Clock, token));
            await SendAsync(cluster, Job(value == "first" ? "long" : "last", 1));
        }
    }

    [Fact]
    public async Task A_topic_handler_makes_all_attempts_that_fall_within_the_advance()
    {
        await using TestCluster cluster = await StartClusterAsync();
        Application worker = new() { Handle = (_, _) => throw new IOException("failed") };
        using IHost host = await worker.StartAsync(cluster.ClientOptions, broker => broker.DeclareTopic("jobs")
            .AddHandler<string, string, Application>("jobs", "group", options => options with
            {
                RetryBackoff = 10 * Hour,
                RetryBackoffMax = 10 * Hour,
                CircuitBreaker = null,
            }));
        await SendAsync(cluster, new ProducerRecord<string, string>("jobs", null, "a"));

        await cluster.AdvanceAsync(29 * Hour, Token);

        // The jitter is at most a fifth.
        Assert.InRange(worker.Seen.Count, 3, 4);
    }

    private static ProducerRecord<string, string> Job(string value, int hours) =>
        new ProducerRecord<string, string>("jobs", value, value).WithDelay(hours * Hour);

    private static Task<IHost> StartWorkerAsync(
        TestCluster cluster, Application worker, string queue, QueueSettings settings) => worker.StartAsync(
        cluster.ClientOptions,
        broker => broker.DeclareQueue(queue, settings).AddQueueHandler<string, string, Application>(
            queue, options => options with { CircuitBreaker = null }));

    private static async Task SendAsync(TestCluster cluster, params ProducerRecord<string, string>[] records)
    {
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendBatchAsync(records, Token);
    }
}
