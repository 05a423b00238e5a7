using Broker.Testing;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Defaults.Application;

namespace Broker.Client.Hosting.Tests.Defaults;

[Trait("Tier", "Default")]
public sealed class RequestTimeTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(-10, 0)]
    [InlineData(0, 10)]
    public async Task The_clocks_of_requester_and_handler_may_differ(int requesterMinutes, int handlerMinutes)
    {
        await using TestCluster cluster = await StartClusterAsync();
        using IHost host = await new Application().StartAsync(
            cluster.ClientOptions with { Clock = new WrongClock(handlerMinutes * Minute) }, AddEcho);
        await using var client =
            BrokerClient.Create(cluster.ClientOptions with { Clock = new WrongClock(requesterMinutes * Minute) });
        await using var requester = client.CreateRequester<string, string>();

        Assert.Equal("a", await requester.RequestAsync("echo", "a", Minute, Token));
    }

    [Fact]
    public async Task A_hung_request_frees_its_slot_when_its_caller_has_gone()
    {
        await using TestCluster cluster = await StartClusterAsync();
        Application handler = new()
        {
            Handle = (value, _) => value == "hang" ? new TaskCompletionSource().Task : Task.CompletedTask,
        };
        using IHost host = await handler.StartAsync(cluster.ClientOptions, AddEcho);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var requester = client.CreateRequester<string, string>();
        await requester.RequestAsync("echo", "first", Minute, Token);

        var timeout = await Assert.ThrowsAsync<TimeoutException>(
            () => requester.RequestAsync("echo", "hang", TimeSpan.FromSeconds(4), Token));

        Assert.Equal(new(IsRetriable: true, IsOutcomeUnknown: true), BrokerError.Of(timeout));
        Assert.Equal("last", await requester.RequestAsync("echo", "last", Minute, Token));
        Assert.Equal(["first", "hang", "last"], handler.Seen);
    }

    [Fact]
    public async Task Requests_that_run_out_of_time_do_not_open_the_circuit()
    {
        await using TestCluster cluster = await StartClusterAsync();
        Application handler = new()
        {
            Handle = (value, token) => value == "slow" ? Task.Delay(Timeout.Infinite, token) : Task.CompletedTask,
        };
        using IHost host = await handler.StartAsync(cluster.ClientOptions, broker => broker.DeclareQueue("echo")
            .AddReplyHandler<string, string, Application>("echo", options => options with
            {
                MaxConcurrency = 1,
                CircuitBreaker = new() { FailureThreshold = 1, BreakDuration = 60 * Minute },
            }));
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        await using var requester = client.CreateRequester<string, string>();
        await requester.RequestAsync("echo", "first", Minute, Token);

        await Assert.ThrowsAsync<TimeoutException>(
            () => requester.RequestAsync("echo", "slow", TimeSpan.FromSeconds(4), Token));

        Assert.Equal("last", await requester.RequestAsync("echo", "last", Minute, Token));
        Assert.Contains("slow", handler.Seen);
    }

    private static void AddEcho(BrokerBuilder broker) => broker.DeclareQueue("echo")
        .AddReplyHandler<string, string, Application>("echo", options => options with { MaxConcurrency = 1 });

    private sealed class WrongClock(TimeSpan offset) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + offset;
    }
}
