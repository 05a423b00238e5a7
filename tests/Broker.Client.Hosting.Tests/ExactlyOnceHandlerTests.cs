using System.Collections.Concurrent;
using Broker.Model;
using Broker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

[Trait("Tier", "Default")]
public sealed class ExactlyOnceHandlerTests
{
    private delegate Task Transform(ConsumedRecord<string, int> record, IBrokerProducer<string, int> output);

    [Fact]
    public async Task Only_the_sends_of_a_successful_call_are_committed()
    {
        await using Scenario test = await CreateWithOutputAsync();
        await test.SendAsync(0, 4, keys: 1);
        int calls = 0;
        await StartAsync(test, async (record, output) =>
        {
            _ = output.SendAsync("out", record.Key, record.Value, Token);
            await output.PostAsync("out", record.Key, record.Value + 10, Token);
            await output.SendBatchAsync([new("out", record.Key, record.Value + 20)], Token);
            await output.FlushAsync(Token);
            if (record.Value == 2 || (record.Value == 1 && ++calls < 3))
                throw new IOException();
        });

        await test.UntilCommitted(4);
        Assert.Equal([0, 10, 20, 1, 11, 21, 3, 13, 23], await ReadAsync(test, "out"));
        Assert.Equal([2], await ReadAsync(test, "workers.dlq"));
    }

    [Fact]
    public async Task A_record_whose_output_the_broker_refuses_becomes_a_dead_letter_alone()
    {
        await using Scenario test = await CreateWithOutputAsync();
        await test.SendAsync(0, 200);
        IHost host = await StartAsync(test, (record, output) =>
            output.SendAsync(Output(record.Value, isValid: record.Value != 77) with { Topic = "out" }, Token));

        await test.UntilCommitted(200);
        Assert.Equal(Enumerable.Range(0, 200).Except([77]), await ReadAsync(test, "out"));
        Assert.Equal([77], await ReadAsync(test, "workers.dlq"));
        await UntilHealth(host, null);
    }

    [Fact]
    public async Task The_sending_producer_chooses_the_partition()
    {
        await using Scenario test = await CreateWithOutputAsync(partitions: 4);
        await test.SendAsync(0, 20);
        await StartAsync(test, Copy, producer: new() { Partitioner = new LastPartition() });

        await test.UntilCommitted(20);
        Assert.Equal(20, (await ReadAsync(test, "out", new TopicPartition("out", 3))).Count);
    }

    [Fact]
    public async Task A_result_that_fits_only_compressed_is_committed()
    {
        await using Scenario test = await CreateWithOutputAsync();
        await test.SendAsync(0, 1);
        await StartAsync(
            test,
            (record, output) => output.SendAsync("out", new string('k', 2 << 20), record.Value, Token),
            producer: new() { Compression = Protocol.Compression.CompressionType.Zstd });

        await test.UntilCommitted(1);
        Assert.Equal([0], await ReadAsync(test, "out"));
    }

    [Fact]
    public async Task Output_that_waits_behind_an_unfinished_record_is_limited()
    {
        await using Scenario test = await CreateWithOutputAsync();
        await test.SendAsync(0, 100);
        TaskCompletionSource first = new(TaskCreationOptions.RunContinuationsAsynchronously);
        ConcurrentQueue<int> called = [];
        HandlerOptions options =
            new() { MaxConcurrency = 2, MaxBufferedBytes = 10_000, StuckAfter = TimeSpan.FromMilliseconds(300) };
        IHost host = await StartAsync(
            test,
            async (record, output) =>
            {
                called.Enqueue(record.Value);
                await (record.Value == 0 ? first.Task : Task.CompletedTask);
                await output.SendAsync("out", new string('k', 4000), record.Value, Token);
            },
            options);

        await Until(() => called.Count >= 4);
        await UntilHealth(host, "offset 0 has been in progress");
        Assert.Equal(4, called.Count);
        first.SetResult();
        await test.UntilCommitted(100);
        Assert.Equal(Enumerable.Range(0, 100), await ReadAsync(test, "out"));
    }

    [Fact]
    public async Task An_instance_that_was_replaced_commits_nothing()
    {
        await using Scenario test = await CreateWithOutputAsync();
        await test.SendAsync(0, 5, keys: 1);

        // The old instance commits before a heartbeat shows that it was replaced.
        ConsumerOptions member =
            new() { Protocol = RebalanceProtocol.Classic, GroupInstanceId = "one", HeartbeatInterval = new(0, 0, 9) };
        HandlerOptions options = new() { Consumer = member, DrainTimeout = TimeSpan.FromSeconds(1) };
        TaskCompletionSource resume = new(TaskCreationOptions.RunContinuationsAsynchronously);
        bool hasStarted = false;
        IHost old = await StartAsync(
            test,
            async (record, output) =>
            {
                hasStarted = true;
                await resume.Task;
                await output.SendAsync("out", record.Key, -1, Token);
            },
            options);
        await Until(() => hasStarted);

        await StartAsync(test, Copy, options);
        await test.UntilCommitted(5);
        resume.SetResult();

        await Until(() => old.Services.GetRequiredService<IHostApplicationLifetime>()
            .ApplicationStopping.IsCancellationRequested);
        Assert.Equal([0, 1, 2, 3, 4], await ReadAsync(test, "out"));
    }

    [Fact]
    public async Task A_commit_whose_response_is_lost_is_not_repeated()
    {
        await using Scenario test = await CreateWithOutputAsync();
        int lost = 0;
        ClientOptions client = test.Cluster.ClientOptions with
        {
            OpenTunnel = (address, token) => CommitLosingStream.OpenAsync(address, () => lost++, token),
            OperationTimeout = TimeSpan.FromSeconds(2),
        };
        await StartAsync(test, Copy, client: client);

        for (int value = 0; value < 2; value++)
        {
            await test.SendAsync(value, 1);
            await test.UntilCommitted(value + 1);
        }

        Assert.Equal([0, 1], await ReadAsync(test, "out"));
        Assert.True(lost >= 2);
    }

    [Fact]
    public async Task Every_record_has_one_output_through_failovers_and_rebalances()
    {
        await using Scenario test = await CreateWithOutputAsync(partitions: 4, brokers: 3);
        IHost host = await StartAsync(test, Copy);
        int sent = 0;
        foreach (TestBroker broker in test.Cluster.Brokers)
        {
            Task sending = SendAsync();
            IHost next = await StartAsync(test, Copy);
            await Until(async () => await test.CommittedAsync() > sent - 900);
            await broker.KillAsync();
            await host.StopAsync(Token);
            await sending;
            await broker.RestartAsync(Token);
            host = next;
        }

        await test.UntilCommitted(sent);
        List<int> output = await ReadAsync(test, "out");
        Assert.Equal(Enumerable.Range(0, sent), output.Order());
        Assert.All(output.GroupBy(value => value % 50), key => Assert.Equal(key.Order(), key.AsEnumerable()));

        async Task SendAsync()
        {
            int first = sent;
            sent += 1000;
            for (; first < sent; first += 20)
                await test.SendAsync(first, 20, keys: 50);
        }
    }

    private static Task Copy(ConsumedRecord<string, int> record, IBrokerProducer<string, int> output) =>
        output.SendAsync("out", record.Key, record.Value, Token);

    private static async Task<Scenario> CreateWithOutputAsync(int partitions = 1, int brokers = 1)
    {
        Scenario test = await CreateAsync(partitions, brokers);
        await test.Cluster.CreateTopicAsync("out", partitions, Token);
        return test;
    }

    private static Task<IHost> StartAsync(
        Scenario test, Transform transform, HandlerOptions? options = null, ProducerOptions? producer = null,
        ClientOptions? client = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(transform).AddHealthChecks().AddBroker();
        builder.Services.AddBroker(client ?? test.Cluster.ClientOptions)
            .AddProducer<string, int>(_ => producer ?? new())
            .AddExactlyOnceHandler<string, int, Handler>("in", "workers", _ => options ?? Quick(new()));
        return test.StartHostAsync(builder);
    }

    /// <summary>Reads the committed values, once no transaction is open.</summary>
    private static async Task<List<int>> ReadAsync(Scenario test, string topic, TopicPartition? only = null)
    {
        await using var consumer = test.Client.CreateConsumer<string, int>();
        await using var dirty =
            test.Client.CreateConsumer<string, int>(new() { Isolation = Isolation.ReadUncommitted });
        Dictionary<TopicPartition, Offset> ends = [];
        foreach (int index in Enumerable.Range(0, await consumer.PartitionCountAsync(topic, Token)))
        {
            TopicPartition partition = new(topic, index);
            if (partition == (only ?? partition))
                ends[partition] = await dirty.ResolveAsync(partition, StartPosition.Latest, Token);
        }

        await consumer.AssignAsync(ends.Keys, Token);
        return await consumer.ReadUntilAsync(ends, Token).Select(record => record.Value).ToListAsync(Token);
    }

    private sealed class Handler(Transform transform, IBrokerProducer<string, int> output) : IRecordHandler<string, int>
    {
        public Task HandleAsync(ConsumedRecord<string, int> record, CancellationToken token) =>
            transform(record, output);
    }

    private sealed class LastPartition : IPartitioner
    {
        public int Partition(string topic, ReadOnlyMemory<byte>? key, int partitionCount) => partitionCount - 1;
    }
}
