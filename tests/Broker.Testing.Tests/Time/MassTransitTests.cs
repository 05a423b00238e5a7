using MassTransit;
using Xunit;
using static Broker.Testing.Tests.Orders;

namespace Broker.Testing.Tests.Time;

public sealed class MassTransitTests
{
    [Fact]
    public async Task A_redelivery_after_an_hour_survives_a_leader_kill()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(new TestClusterOptions { Amqp = true }, Token);
        var redelivered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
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
        await bus.StartAsync(Token);
        try
        {
            await bus.Publish(new OrderPlaced(1), Token);
            await cluster.WaitForEmptyQueueAsync("orders", Token);
            await cluster.KillLeaderAsync("orders_delay.delayed", token: Token);

            await cluster.AdvanceAsync(TimeSpan.FromMinutes(50), Token);
            await cluster.WaitForEmptyQueueAsync("orders", Token);
            Assert.False(redelivered.Task.IsCompleted);

            await cluster.AdvanceAsync(TimeSpan.FromMinutes(10), Token);
            await cluster.WaitForEmptyQueueAsync("orders", Token);
            Assert.True(redelivered.Task.IsCompleted);
        }
        finally
        {
            await bus.StopAsync(Token);
        }
    }

    public sealed record OrderPlaced(int Number);
}
