using System.Collections.Concurrent;
using Broker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Broker.Client.Hosting.Tests;

internal delegate Task Handle(ConsumedRecord<string, int> record, CancellationToken token);

/// <summary>A cluster with the topics "in" and "dead", and hosts that read "in" as the group "workers".</summary>
internal sealed class Scenario(TestCluster cluster) : IAsyncDisposable
{
    private readonly ConcurrentQueue<IHost> _hosts = [];

    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public TestCluster Cluster => cluster;

    public BrokerClient Client { get; } = BrokerClient.Create(cluster.ClientOptions);

    /// <summary>The values for which a handler returned.</summary>
    public ConcurrentQueue<int> Handled { get; } = [];

    public ConcurrentQueue<object> DisposedHandlers { get; } = [];

    public static async Task<Scenario> CreateAsync(int partitions = 1, int brokers = 1)
    {
        TestCluster cluster = await TestCluster.StartAsync(brokers, Token);
        await cluster.CreateTopicAsync("in", partitions, Token);
        await cluster.CreateTopicAsync("dead", 1, Token);
        return new Scenario(cluster);
    }

    public static Task Until(Func<bool> condition) => Until(() => Task.FromResult(condition()));

    public static async Task Until(Func<Task<bool>> condition)
    {
        long deadline = Environment.TickCount64 + 60_000;
        while (!await condition())
        {
            Assert.True(Environment.TickCount64 < deadline, "timed out waiting for a condition");
            await Task.Delay(10, Token);
        }
    }

    /// <summary>Waits until the health check reports a problem or, for null, none.</summary>
    public static Task UntilHealth(IHost host, string? problem) => Until(async () =>
    {
        HealthReport report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Token);
        return report.Status == HealthStatus.Healthy
            ? problem is null
            : problem is not null && report.Entries["broker"].Description!.Contains(problem, StringComparison.Ordinal);
    });

    /// <summary>A record for "dead". The broker rejects an invalid one, after the producer has buffered it.</summary>
    public static ProducerRecord<string, int> Output(int value, bool isValid) =>
        new("dead", "k", value) { Headers = isValid ? [] : [new("broker-delay-ms", [.. "soon"u8])] };

    public static HandlerOptions Quick(HandlerOptions options)
    {
        TimeSpan quick = TimeSpan.FromMilliseconds(20);
        return options with
        {
            RetryBackoff = quick / 4,
            RetryBackoffMax = quick,
            Consumer = options.Consumer with { AutoCommitInterval = quick, HeartbeatInterval = quick * 5 },
        };
    }

    public async Task SendAsync(int first, int count, int keys = int.MaxValue, int? partition = null)
    {
        await using var producer = Client.CreateProducer<string, int>();
        foreach (int value in Enumerable.Range(first, count))
            await producer.PostAsync(new("in", $"{value % keys:D6}", value) { Partition = partition }, Token);
    }

    public async Task<IHost> StartAsync(HandlerOptions options, Handle? handle = null)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddScoped(_ => new Handler(this, handle));
        builder.Services.AddHealthChecks().AddBroker(timeout: TimeSpan.FromSeconds(1));
        builder.Services.AddBroker(cluster.BootstrapServers)
            .AddHandler<string, int, Handler>("in", "workers", _ => Quick(options));
        return await StartHostAsync(builder);
    }

    public async Task<IHost> StartHostAsync(HostApplicationBuilder builder)
    {
        IHost host = builder.Build();
        _hosts.Enqueue(host);
        await host.StartAsync(Token);
        return host;
    }

    public async Task<long> CommittedAsync()
    {
        await using var consumer = Client.CreateConsumer<string, int>(new() { GroupId = "workers" });
        long sum = 0;
        foreach (int partition in Enumerable.Range(0, await consumer.PartitionCountAsync("in", Token)))
            sum += (await consumer.CommittedAsync(new("in", partition), Token))?.Value ?? 0;
        return sum;
    }

    public Task UntilCommitted(long count) => Until(async () => await CommittedAsync() == count);

    /// <summary>
    /// Waits for the open transactions. Their markers reach each partition on its own, so a group's offsets can show a
    /// commit before this topic does.
    /// </summary>
    public async Task<List<ConsumedRecord<string, byte[]>>> DeadLettersAsync()
    {
        await using var consumer = Client.CreateConsumer<string, byte[]>();
        await consumer.AssignAsync([new Model.TopicPartition("dead", 0)], Token);
        var ends = await Client.Partitions.ListOffsetsAsync(
            consumer.Assignment, StartPosition.Latest, Isolation.ReadUncommitted, Token);
        return await consumer.ReadUntilAsync(ends, Token).ToListAsync(Token);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(host => ((IAsyncDisposable)host).DisposeAsync().AsTask()));
        await Client.DisposeAsync();
        await cluster.DisposeAsync();
    }

    internal sealed class Handler(Scenario scenario, Handle? handle) : IRecordHandler<string, int>, IDisposable
    {
        public async Task HandleAsync(ConsumedRecord<string, int> record, CancellationToken token)
        {
            await (handle?.Invoke(record, token) ?? Task.CompletedTask);
            scenario.Handled.Enqueue(record.Value);
        }

        public void Dispose() => scenario.DisposedHandlers.Enqueue(this);
    }
}
