using Microsoft.Extensions.Configuration;
using Xunit;

namespace Broker.Client.Hosting.Tests.Defaults;

public sealed class SafeOptionsTests
{
    private static readonly ClientOptions Old = ClientOptions.For("localhost:1");
    private static readonly ClientOptions Safe = Old with { Defaults = "1.4" };

    [Fact]
    public void Handlers_get_a_breaker_and_a_timeout_unless_those_are_set()
    {
        HandlerOptions plain = new HandlerOptions().For(Safe);
        Assert.Equal((TimeSpan.FromMinutes(5), 10), (plain.CallTimeout, plain.CircuitBreaker!.MaxProbesPerRecord));
        Assert.Equal(new(), new HandlerOptions().For(Old));
        Assert.Equal(new(), new HandlerOptions { CallTimeout = null, CircuitBreaker = null }.For(Safe));

        QueueHandlerOptions knowing = new() { ShouldRetry = _ => true, MaxProcessingTime = TimeSpan.FromHours(3) };
        Assert.Equal(int.MaxValue, knowing.For(Safe).CircuitBreaker!.MaxProbesPerRecord);
        Assert.Equal(TimeSpan.FromHours(3), knowing.For(Safe).CallTimeout);
        knowing = knowing with { CircuitBreaker = new() { MaxProbesPerRecord = 10 } };
        Assert.Equal(10, knowing.For(Safe).CircuitBreaker!.MaxProbesPerRecord);
    }

    [Fact]
    public void Only_the_keys_that_a_configuration_has_count_as_set()
    {
        OptionSource source = OptionSource.From(new ConfigurationBuilder().AddInMemoryCollection(
            new Dictionary<string, string?>
            {
                ["BootstrapServers"] = "localhost:1",
                ["Defaults"] = "1.4",
                ["Handlers:off:CircuitBreaker"] = "false",
                ["Queues:jobs:MaxConcurrency"] = "2",
                ["Queues:jobs:CircuitBreaker:FailureThreshold"] = "2",
            }).Build());
        ClientOptions client = source.Client();

        Assert.NotNull(source.Handler("other").For(client).CircuitBreaker);
        Assert.Null(source.Handler("off").For(client).CircuitBreaker);
        QueueHandlerOptions jobs = (source.Queue("jobs") with { ShouldRetry = _ => true }).For(client);
        Assert.Equal(TimeSpan.FromMinutes(5), jobs.CallTimeout);
        Assert.Equal(
            (2, int.MaxValue), (jobs.CircuitBreaker!.FailureThreshold, jobs.CircuitBreaker.MaxProbesPerRecord));
    }

    [Fact]
    public async Task Sends_keep_their_order_through_middleware_that_waits_fails_sends_or_limits()
    {
        SendOrder order = new();
        List<string> sent = [];
        TaskCompletionSource slow = new();
        using SemaphoreSlim limit = new(1);

        Task[] calls =
        [
            SendAsync("first", async () =>
            {
                await slow.Task;
                await limit.WaitAsync();
                limit.Release();
            }),
            SendAsync("failed", () => throw new IOException("refused")),
            SendAsync("limited", () => limit.WaitAsync()),
            SendAsync("last", () => SendAsync("nested", () => Task.CompletedTask)),
        ];
        Assert.Empty(sent);
        slow.SetResult();

        await Assert.ThrowsAsync<IOException>(() => Task.WhenAll(calls));
        Assert.Equal(["first", "limited", "nested", "last"], sent);

        Task SendAsync(string name, Func<Task> middleware) => order.RunAsync(
            async placed =>
            {
                await middleware();
                sent.Add(name);
                placed();
            },
            default);
    }
}
