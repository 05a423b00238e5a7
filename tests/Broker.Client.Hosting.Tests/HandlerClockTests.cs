using Broker.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Broker.Client.Hosting.Tests;

[Trait("Tier", "Default")]
public sealed class HandlerClockTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_retry_follows_the_advanced_clock_while_the_member_stays()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(1, Token);
        await cluster.CreateTopicAsync("orders", token: Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var producer = client.CreateProducer<string, string>();
        await producer.SendAsync("orders", "a", "b", Token);
        var clock = new WatchedClock(cluster.Clock);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        var handler = new FailsOnce();
        builder.Services.AddSingleton(handler)
            .AddBroker(cluster.ClientOptions with { HandlerClock = clock })
            .AddHandler<string, string, FailsOnce>(
                "orders",
                "billing",
                options => options with
                {
                    RetryBackoff = TimeSpan.FromHours(1),
                    RetryBackoffMax = TimeSpan.FromHours(1),
                });
        using IHost host = builder.Build();
        await host.StartAsync(Token);
        await clock.HasTimer.Task.WaitAsync(cluster.Options.Timeout, Token);
        string member = (await client.Groups.DescribeAsync("billing", Token)).Members.Single().Id;
        Assert.Equal(1, handler.Calls);

        await cluster.AdvanceAsync(TimeSpan.FromHours(2), Token);

        await cluster.WaitForGroupAsync("billing", "orders", Token);
        Assert.Equal(2, handler.Calls);
        Assert.Equal(member, (await client.Groups.DescribeAsync("billing", Token)).Members.Single().Id);
        await host.StopAsync(Token);
    }

    private sealed class FailsOnce : IRecordHandler<string, string>
    {
        public int Calls { get; private set; }

        public Task HandleAsync(ConsumedRecord<string, string> record, CancellationToken token) =>
            ++Calls == 1 ? throw new IOException("The database is down.") : Task.CompletedTask;
    }

    private sealed class WatchedClock(TimeProvider inner) : TimeProvider
    {
        public TaskCompletionSource HasTimer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            ITimer timer = inner.CreateTimer(callback, state, dueTime, period);
            HasTimer.TrySetResult();
            return timer;
        }
    }
}
