using Broker.Client;
using Broker.Testing;
using BrokerApp._1.Worker;
using Microsoft.AspNetCore.Builder;
using Xunit;

namespace BrokerApp._1.Tests;

/// <summary>Runs the worker against three real brokers in this process.</summary>
public sealed class WorkerTests : IAsyncLifetime
{
    private TestCluster _cluster = null!;
    private BrokerClient _client = null!;
    private WebApplication _worker = null!;

    public async ValueTask InitializeAsync()
    {
        // As in production, a topic exists only if the worker has declared it.
        _cluster = await TestCluster.StartAsync(new TestClusterOptions());
        _client = await _cluster.ConnectAsync();
        _worker = WorkerHost.Create(
            "--Broker:BootstrapServers", _cluster.BootstrapServers, "--urls", "http://127.0.0.1:0");
        await _worker.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _worker.StopAsync();
        await _worker.DisposeAsync();
        await _client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact(Timeout = 180_000)]
    public async Task Every_order_is_invoiced_although_a_broker_is_killed()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using var orders = _client.CreateProducer<string, OrderPlaced>(
            values: Serdes.StrictJson(MessageJson.Default.OrderPlaced));
        for (int id = 0; id < 100; id++)
        {
            await orders.SendAsync(TopicNames.Orders, $"{id}", new(id, Quantity: 2), token);
            if (id == 0)
                await _client.ExpectInvoicesAsync(1, token); // The worker is running before the kill.
            if (id == 50)
                await _cluster.KillLeaderAsync(TopicNames.Invoices, partition: 0, token);
        }

        await _client.ExpectInvoicesAsync(100, token);
    }

    [Theory(Timeout = 180_000)]
    [InlineData("""{"id":7,"quantity":0}""")]
    [InlineData("{}")]
    public async Task An_invalid_order_becomes_a_dead_letter_and_blocks_nothing(string invalid)
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        await using var orders = _client.CreateProducer<string, string>();
        await orders.SendAsync(TopicNames.Orders, "key", invalid, token);
        await orders.SendAsync(TopicNames.Orders, "key", """{"id":0,"quantity":2}""", token);

        await _client.ExpectInvoicesAsync(1, token);
        await using var dead = _client.CreateConsumer<string, string>();
        await dead.AssignAsync([new(TopicNames.DeadLetters, 0)], token);
        Assert.Equal(invalid, (await dead.ReadAsync(token).FirstAsync(token)).Value);
    }
}
