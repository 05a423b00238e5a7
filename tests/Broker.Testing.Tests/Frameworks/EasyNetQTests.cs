using EasyNetQ;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace Broker.Testing.Tests.Frameworks;

[Trait("Tier", "Default")]
public sealed class EasyNetQTests
{
    [Fact(Timeout = 240_000)]
    public async Task A_confirmed_message_survives_a_leader_kill()
    {
        CancellationToken token = TestContext.Current.CancellationToken;
        // <snippet>
        await using TestCluster cluster = await TestCluster.StartAsync(new TestClusterOptions { Amqp = true }, token);
        string hosts = string.Join(',', cluster.Brokers.Select(broker => broker.AmqpUrl.Authority));
        var services = new ServiceCollection();
        services.AddEasyNetQ($"host={hosts};publisherConfirms=true");
        await using ServiceProvider provider = services.BuildServiceProvider();
        IBus bus = provider.GetRequiredService<IBus>();

        await bus.Advanced.QueueDeclareAsync("orders", token);
        await bus.SendReceive.SendAsync("orders", new OrderPlaced(1), token);
        await cluster.KillLeaderAsync("orders", token: token);

        var received = new TaskCompletionSource<OrderPlaced>();
        await bus.SendReceive.ReceiveAsync<OrderPlaced>("orders", order => received.TrySetResult(order), token);
        Assert.Equal(new OrderPlaced(1), await received.Task.WaitAsync(token));
        // </snippet>
    }
}
