using Broker.Testing;
using Xunit;
using static Broker.Client.Hosting.Tests.Defaults.Application;

namespace Broker.Client.Hosting.Tests.Defaults;

[Trait("Tier", "Default")]
public sealed class MiddlewareOrderTests
{
    [Theory]
    [InlineData("flush")]
    [InlineData("commit")]
    [InlineData("dispose")]
    public async Task An_end_waits_for_the_sends_that_are_still_in_their_middleware(string end)
    {
        await using TestCluster cluster = await StartClusterAsync();
        await cluster.CreateTopicAsync("t", 1, Token);
        await using BrokerClient client = await cluster.ConnectAsync(Token);
        Gate gate = new();
        await using var inner =
            client.CreateProducer<string, string>(new() { TransactionalId = end == "commit" ? "id" : null });
        MiddlewareProducer<string, string> producer = new(inner, [gate], new());
        IBrokerTransaction? transaction = end == "commit" ? await producer.BeginTransactionAsync(Token) : null;
        Task<RecordPosition> sent = producer.SendAsync("t", "k", "v", Token);

        Task ended = transaction?.CommitAsync(Token)
            ?? (end == "flush" ? producer.FlushAsync(Token) : producer.DisposeAsync().AsTask());
        await client.Admin.ListTopicsAsync(Token);
        Assert.False(ended.IsCompleted);
        gate.Open.SetResult();

        await ended;
        Assert.Equal(0, (await sent).Offset.Value);
    }

    private sealed class Gate : ISendMiddleware
    {
        public TaskCompletionSource Open { get; } = new();

        public async Task InvokeAsync<TKey, TValue>(
            ProducerRecord<TKey, TValue> record, Func<ProducerRecord<TKey, TValue>, Task> next, CancellationToken token)
        {
            await Open.Task;
            await next(record);
        }
    }
}
