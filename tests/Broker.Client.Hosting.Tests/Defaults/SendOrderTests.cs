using Xunit;

namespace Broker.Client.Hosting.Tests.Defaults;

public sealed class SendOrderTests
{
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
