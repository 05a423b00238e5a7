using MassTransit;
using Xunit;

namespace Broker.Testing.Tests.Frameworks;

public sealed class MassTransitTests
{
    [Fact]
    public async Task A_redelivery_after_an_hour_survives_a_leader_kill()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        // <snippet>
        await using TestCluster cluster = await TestCluster.StartAsync(new TestClusterOptions { Amqp = true }, token);
        var redelivered = new TaskCompletionSource();
        IBusControl bus = Bus.Factory.CreateUsingRabbitMq(rabbit =>
        {
            rabbit.Host(cluster[1].AmqpUrl, host => host.UseCluster(nodes =>
            {
                foreach (TestBroker broker in cluster.Brokers)
                    nodes.Node(broker.AmqpUrl.Authority);
            }));
            rabbit.ReceiveEndpoint("orders", queue =>
            {
                queue.UseDelayedRedelivery(retry => retry.Intervals(TimeSpan.FromHours(1)));
                queue.Handler<OrderPlaced>(order => order.GetRedeliveryCount() == 0
                    ? throw new IOException("The warehouse is closed.")
                    : Task.FromResult(redelivered.TrySetResult()));
            });
        });
        await bus.StartAsync(token);

        await bus.Publish(new OrderPlaced(1), token);
        await cluster.WaitForEmptyQueueAsync("orders", token);
        await cluster.KillLeaderAsync("orders_delay.delayed", token: token);

        await cluster.AdvanceAsync(TimeSpan.FromMinutes(50), token);
        await cluster.WaitForEmptyQueueAsync("orders", token);
        Assert.False(redelivered.Task.IsCompleted);

        await cluster.AdvanceAsync(TimeSpan.FromMinutes(10), token);
        await cluster.WaitForEmptyQueueAsync("orders", token);
        Assert.True(redelivered.Task.IsCompleted);
        await bus.StopAsync(token);
        // </snippet>
    }
}
