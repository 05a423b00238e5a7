using Aspire.Hosting.Testing;
using Broker.Aspire.Hosting;
using Broker.Client;
using Broker.Client.Aspire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;
using Kafka = Confluent.Kafka;

namespace Broker.Aspire.Tests;

/// <summary>Runs real broker processes under Aspire's orchestrator.</summary>
public sealed class OrchestrationTests : IDisposable
{
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(5));
    private readonly string _folder = Directory.CreateTempSubdirectory("aspire-").FullName;

    private CancellationToken Token => _timeout.Token;

    public void Dispose()
    {
        _timeout.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_cluster_serves_through_a_kill_and_leaves_no_data()
    {
        string runs = Path.Combine(_folder, ".aspire", "broker");
        string abandoned = Directory.CreateDirectory(Path.Combine(runs, "abandoned")).FullName;
        await using (DistributedApplication app = await StartAsync(
            cluster => cluster.WithTopic("orders", new() { Partitions = 2 }).WithQueue("emails")))
        {
            using IHost service = await ConnectAsync(app);
            BrokerClient client = service.Services.GetRequiredService<BrokerClient>();
            TopicDescription orders = await client.Admin.DescribeTopicAsync("orders", Token);
            Assert.Equal([3, 3], orders.Partitions.Select(partition => partition.Replicas.Count));
            Assert.True(await client.Queues.ExistsAsync("emails", Token));
            Assert.NotEqual(abandoned, Assert.Single(Directory.GetDirectories(runs)));

            using HttpClient http = new() { BaseAddress = app.GetEndpoint("events-1", "http") };
            Assert.True(await RunAsync(app, "events-1", BrokerResource.KillCommand));
            await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync("/health/live", Token));
            Assert.False(await RunAsync(app, "events-1", BrokerResource.KillCommand));
            await using (var producer = client.CreateProducer<string, string>())
                await producer.SendAsync("orders", "key", "value", Token);
            ResourceEvent moved = await app.ResourceNotifications.WaitForResourceAsync(
                "events", e => e.Snapshot.Urls is [var url] && new Uri(url.Url).Port != http.BaseAddress!.Port, Token);
            Assert.Equal(new(KnownResourceStates.Running, KnownResourceStateStyles.Warn), moved.Snapshot.State);
            Assert.NotNull(moved.Snapshot.StartTimeStamp);
            Assert.Contains("<html", await http.GetStringAsync(moved.Snapshot.Urls[0].Url, Token));

            Assert.True(await RunAsync(app, "events-2", BrokerResource.KillCommand));
            await app.ResourceNotifications.WaitForResourceAsync("events", "Unavailable", Token);
            Assert.True(await RunAsync(app, "events-1", KnownResourceCommands.StartCommand));
            await app.ResourceNotifications.WaitForResourceHealthyAsync("events", Token);
            Assert.True((await http.GetAsync("/health/live", Token)).IsSuccessStatusCode);
            HealthCheckService health = service.Services.GetRequiredService<HealthCheckService>();
            while ((await health.CheckHealthAsync(Token)).Entries.Single().Value.Status != HealthStatus.Healthy)
                await Task.Delay(100, Token);
        }

        Assert.Empty(Directory.GetFileSystemEntries(runs));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Aspires_own_client_integrations_are_healthy_while_any_broker_is_down()
    {
        await using DistributedApplication app = await StartAsync(cluster => cluster.AddAmqp("messaging"));
        await app.ResourceNotifications.WaitForResourceHealthyAsync("messaging", Token);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["ConnectionStrings:messaging"] = await app.GetConnectionStringAsync("messaging", Token);
        builder.AddRabbitMQClient(
            "messaging", configureConnectionFactory: factory => factory.NetworkRecoveryInterval /= 10);

        // What the health checks of Aspire.Confluent.Kafka do.
        using var kafka = new Kafka.ProducerBuilder<string, string>(new Kafka.ProducerConfig
        {
            BootstrapServers = await app.GetConnectionStringAsync("events", Token),
            SocketTimeoutMs = 1000,
            MessageTimeoutMs = 1000,
        }).Build();
        builder.Services.AddHealthChecks().AddAsyncCheck("kafka", async token =>
        {
            await kafka.ProduceAsync("healthchecks-topic", new() { Key = "key", Value = "value" }, token);
            return HealthCheckResult.Healthy();
        });
        using IHost service = builder.Build();
        HealthCheckService health = service.Services.GetRequiredService<HealthCheckService>();
        Assert.Equal(2, (await health.CheckHealthAsync(Token)).Entries.Count);

        var connection = service.Services.GetRequiredService<RabbitMQ.Client.IConnection>();
        int recoveries = 0;
        connection.RecoverySucceededAsync += (_, _) => Task.FromResult(Interlocked.Increment(ref recoveries));
        foreach (string broker in new[] { "events-1", "events-2", "events-3" })
        {
            Assert.True(await RunAsync(app, broker, BrokerResource.KillCommand));
            while ((await health.CheckHealthAsync(Token)).Status != HealthStatus.Healthy)
                await Task.Delay(100, Token);
            Assert.True(await RunAsync(app, broker, KnownResourceCommands.StartCommand));
            await app.ResourceNotifications.WaitForResourceHealthyAsync(broker, Token);
        }

        Assert.NotEqual(0, recoveries);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_data_directory_keeps_records_between_runs_on_different_ports()
    {
        for (int run = 0; run < 2; run++)
        {
            await using DistributedApplication app = await StartAsync(
                cluster => cluster.WithDataDirectory(_folder).WithTopic("orders").WithQueue("emails"));
            using IHost service = await ConnectAsync(app);
            await using var producer = service.Services.GetRequiredService<BrokerClient>()
                .CreateProducer<string, string>();
            Assert.Equal(run, (await producer.SendAsync("orders", "key", "value", Token)).Offset.Value);
        }
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("many", "orders", "stopped before the cluster was ready")]
    [InlineData("1", "no spaces", "no spaces")]
    public async Task A_refused_setting_or_topic_fails_the_cluster(string partitions, string topic, string logged)
    {
        await using DistributedApplication app = await StartAsync(
            cluster => cluster.WithSetting("num.partitions", partitions).WithTopic(topic));

        await app.ResourceNotifications.WaitForResourceAsync("events", KnownResourceStates.FailedToStart, Token);
        Assert.True(await app.Services.GetRequiredService<ResourceLoggerService>().WatchAsync("events")
            .AnyAsync(lines => lines.Any(line => line.Content.Contains(logged, StringComparison.Ordinal)), Token));
    }

    private async Task<DistributedApplication> StartAsync(Action<IResourceBuilder<BrokerClusterResource>> declare)
    {
        IDistributedApplicationTestingBuilder builder = TestAppHost.Create();
        builder.Configuration["Aspire:Store:Path"] = _folder;
        declare(builder.AddBroker("events"));
        DistributedApplication app = await builder.BuildAsync(Token);
        await app.StartAsync(Token);
        return app;
    }

    private async Task<IHost> ConnectAsync(DistributedApplication app)
    {
        await app.ResourceNotifications.WaitForResourceHealthyAsync(
            "events", WaitBehavior.StopOnResourceUnavailable, Token);
        HostApplicationBuilder service = Host.CreateEmptyApplicationBuilder(null);
        service.Configuration["ConnectionStrings:events"] = await app.GetConnectionStringAsync("events", Token);
        service.AddBrokerClient("events");
        return service.Build();
    }

    private async Task<bool> RunAsync(DistributedApplication app, string broker, string command) =>
        (await app.ResourceCommands.ExecuteCommandAsync(broker, command, Token)).Success;
}
