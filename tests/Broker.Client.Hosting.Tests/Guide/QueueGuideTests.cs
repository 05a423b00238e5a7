using System.Text;
using Broker.Client.Queues;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests.Guide;

[Trait("Tier", "Default")]
public sealed class QueueGuideTests
{
    [Fact]
    public async Task The_guide_rejects_a_job_and_handles_it_after_a_redrive()
    {
        await using Scenario test = await CreateAsync();
        await CreateQueueAsync(test.Client, Token);
        await test.Cluster.CreateTopicAsync("done", 1, Token);
        Dictionary<string, string?> configs = new() { ["errors.deadletterqueue.topic.name"] = "dead" };
        await test.Client.Queues.ConfigureAsync("jobs", configs, Token);
        await using var producer = test.Client.CreateProducer<string, string>();
        await ScheduleAsync(producer, Token);
        await producer.SendAsync("jobs", null, "resize", Token);

        using CancellationTokenSource stop = new();
        Task working = WorkAsync(test.Client, _ => throw new FormatException(), stop.Token);
        await Until(async () => await test.DeadLettersAsync() is [_]);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => working);
        Assert.Equal(1, await RedriveAsync(test.Client, (await test.DeadLettersAsync())[0], Token));

        using IHost host = BuildHost(test.Cluster.BootstrapServers);
        await host.StartAsync(Token);
        await using var done = test.Client.CreateConsumer<string, string>(new() { GroupId = "check" });
        done.Subscribe("done");
        Assert.Equal("resize", (await done.ReadAsync(Token).FirstAsync(Token)).Value);
        await host.StopAsync(Token);
        Assert.Equal(1, (await test.Client.Queues.ListOffsetsAsync("jobs", Token)).Single().Delayed);
    }

    [Fact]
    public async Task The_guide_accepts_a_job_when_its_callback_returns()
    {
        await using Scenario test = await CreateAsync();
        await CreateQueueAsync(test.Client, Token);
        await using var producer = test.Client.CreateProducer<string, string>();
        await producer.SendAsync("jobs", null, "resize", Token);

        using CancellationTokenSource stop = new();
        Task working = ConsumeAsync(test.Client, _ => Task.CompletedTask, stop.Token);
        await test.Cluster.WaitForEmptyQueueAsync("jobs", Token);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => working);
    }

    [Fact]
    public async Task The_guide_finishes_a_job_and_publishes_its_result_in_one_transaction()
    {
        await using Scenario test = await CreateAsync();
        await CreateQueueAsync(test.Client, Token);
        await test.Cluster.CreateTopicAsync("done", 1, Token);
        await using var producer = test.Client.CreateProducer<string, string>();
        await producer.SendAsync("jobs", null, "resize", Token);
        await using var queue = test.Client.CreateQueueConsumer<string, string>(new() { GroupId = "jobs" });
        queue.Subscribe("jobs");
        await using var done = test.Client.CreateConsumer<string, string>(new() { GroupId = "check" });
        done.Subscribe("done");

        using CancellationTokenSource stop = new();
        Task working = TransactAsync(test.Client, queue, stop.Token);
        Assert.Equal("RESIZE", (await done.ReadAsync(Token).FirstAsync(Token)).Value);
        await Until(async () => await test.Client.Queues.ListOffsetsAsync("jobs", Token) is [{ Backlog: 0 }]);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => working);
    }

    private static async Task CreateQueueAsync(BrokerClient client, CancellationToken token)
    {
        // <snippet>
        await client.Queues.CreateAsync("jobs", new() { Partitions = 1, MaxBytes = 4L << 30 }, token);
        // </snippet>
    }

    private static async Task ConsumeAsync(BrokerClient client, Func<string, Task> process, CancellationToken token)
    {
        // <snippet>
        await using var queue = client.CreateQueueConsumer<string, string>(new() { GroupId = "jobs" });
        queue.Subscribe("jobs");
        await queue.ConsumeAsync((job, _) => process(job.Value), token);
        // </snippet>
    }

    private static async Task WorkAsync(BrokerClient client, Func<string, Task> process, CancellationToken token)
    {
        await using var queue = client.CreateQueueConsumer<string, string>(new() { GroupId = "jobs" });
        queue.Subscribe("jobs");
        // <snippet>
        await foreach (var job in queue.ReadAsync(token))
        {
            try
            {
                await process(job.Value);
                job.Accept();
            }
            catch (Exception error) when (error is FormatException or RecordDeserializationException)
            {
                job.Reject();
            }
            catch (IOException)
            {
                job.Release();
            }
        }
        // </snippet>
    }

    private static async Task TransactAsync(
        BrokerClient client, IQueueConsumer<string, string> queue, CancellationToken token)
    {
        // <snippet>
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "worker-1" });
        await foreach (var job in queue.ReadAsync(token))
        {
            await using var transaction = await producer.BeginTransactionAsync(token);
            job.Accept(transaction);
            await producer.PostAsync("done", job.Key, job.Value.ToUpperInvariant(), token);
            await transaction.CommitAsync(token);
        }
        // </snippet>
    }

    private static IHost BuildHost(string servers)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        string json = GuideTests.Blocks("queues.md", "json").Single()
            .Replace("localhost:9092", servers, StringComparison.Ordinal);
        builder.Configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(json)));
        // <snippet>
        builder.Services.AddBroker(builder.Configuration.GetSection("Broker"))
            .AddProducer<string, string>()
            .AddQueueHandler<string, string, JobHandler>("jobs");
        // </snippet>
        return builder.Build();
    }

    // <snippet>
    public sealed class JobHandler(IBrokerProducer<string, string> results) : IQueueHandler<string, string>
    {
        public Task HandleAsync(QueueRecord<string, string> record, CancellationToken token) =>
            results.SendAsync("done", record.Key, record.Value, token);
    }
    // </snippet>

    private static async Task ScheduleAsync(IBrokerProducer<string, string> producer, CancellationToken token)
    {
        // <snippet>
        ProducerRecord<string, string> job = new("jobs", "alice", "send a reminder");
        await producer.SendAsync(job.WithDelay(TimeSpan.FromHours(1)).WithTimeToLive(TimeSpan.FromDays(1)), token);
        // </snippet>
    }

    private static async Task<long> RedriveAsync(
        BrokerClient client, ConsumedRecord<string, byte[]> record, CancellationToken token)
    {
        // <snippet>
        if (DeadLetter.From(record.Headers) is { } origin)
            Console.WriteLine($"{origin.Partition} at {origin.Offset}: {origin.Reason}");

        RedriveResult result = await client.Queues.RedriveAsync("jobs", new() { MaxRecords = 100 }, token);
        // </snippet>
        return result.Redriven;
    }
}
