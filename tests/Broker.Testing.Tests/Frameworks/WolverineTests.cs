using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Wolverine;
using Wolverine.RabbitMQ;
using Xunit;

namespace Broker.Testing.Tests.Frameworks;

[Trait("Tier", "Default")]
public sealed class WolverineTests
{
    [Fact(Timeout = 240_000)]
    public async Task A_message_in_progress_is_finished_after_a_leader_kill()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        // <snippet>
        await using TestCluster cluster = await TestCluster.StartAsync(new TestClusterOptions { Amqp = true }, token);
        var warehouse = new Warehouse();
        using IHost host = await new HostBuilder().UseWolverine(options =>
        {
            options.Services.AddSingleton(warehouse);
            options.Discovery.DisableConventionalDiscovery().IncludeType(typeof(OrderHandler));
            var rabbit = options.UseRabbitMq(cluster[1].AmqpUrl).AutoProvision();
            foreach (TestBroker broker in cluster.Brokers)
                rabbit.AddClusterNode(broker.AmqpUrl.Host, broker.AmqpUrl.Port);
            options.PublishMessage<OrderPlaced>().ToRabbitQueue("orders");
            options.ListenToRabbitQueue("orders").ProcessInline();
        }).StartAsync(token);

        await host.MessageBus().PublishAsync(new OrderPlaced(1));
        Assert.Equal(new OrderPlaced(1), await warehouse.Received.Task.WaitAsync(token));
        await cluster.KillLeaderAsync("orders", token: token);
        warehouse.Shipped.SetResult();

        await cluster.WaitForEmptyQueueAsync("orders", token);
        await host.StopAsync(token);
        // </snippet>
    }
}

// <snippet>
public sealed class Warehouse
{
    public TaskCompletionSource<OrderPlaced> Received { get; } = new();

    public TaskCompletionSource Shipped { get; } = new();
}

public static class OrderHandler
{
    public static Task HandleAsync(OrderPlaced order, Warehouse warehouse)
    {
        warehouse.Received.TrySetResult(order);
        return warehouse.Shipped.Task;
    }
}
// </snippet>
