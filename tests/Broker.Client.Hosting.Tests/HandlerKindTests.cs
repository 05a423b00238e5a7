using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

[Trait("Tier", "Default")]
public sealed class HandlerKindTests
{
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(null);
    private readonly ConcurrentQueue<string> _log = [];

    [Fact]
    public async Task A_failed_batch_is_split_so_that_only_its_bad_record_is_dead_lettered()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(8, 12);
        ConsumerOptions fours = new() { MaxBatchRecords = 4, BatchWait = TimeSpan.FromMinutes(1) };
        Add(test).AddBatchHandler<string, int, Handler>(
            "in", "workers", o => Failing(o) with { Consumer = fours, DrainTimeout = TimeSpan.FromMinutes(4) });
        _builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = Timeout.InfiniteTimeSpan);
        using IHost host = await StartAsync();

        await Until(() => _log.Count == 5);
        await host.StopAsync(Token).WaitAsync(TimeSpan.FromMinutes(1), Token);
        Assert.Equal(["8 9 10 11", "12", "14", "15", "16 17 18 19"], _log);
        Assert.Equal("000013", Assert.Single(await test.DeadLettersAsync()).Key);
        Assert.Equal(12, await test.CommittedAsync());
    }

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 1)]
    public async Task Message_types_select_their_handlers_in_key_order(bool ignoresOthers, int failed)
    {
        await using Scenario test = await CreateAsync();
        Add(test).AddProducer<string, int>().AddSendMiddleware<Guide.TypeHeader>().AddHandlers<string>(
            "in", "workers", r => (ignoresOthers ? r.IgnoreOthers() : r).On<int, Handler>().On<string, Handler>(),
            Failing);
        await test.SendAsync(0, 1);
        using IHost host = await StartAsync();
        var producer = host.Services.GetRequiredService<IBrokerProducer<string, int>>();

        await producer.PostAsync("in", "k", 1, Token);
        await producer.As<string, long>().SendAsync("in", "k", 2, Token);
        await producer.As<string, string>().SendAsync("in", "k", "three", Token);
        await producer.SendBatchAsync([new("in", "k", 4)], Token);

        await Until(() => _log.Count == 3);
        await host.StopAsync(Token);
        Assert.Equal(["1", "three", "4"], _log);
        Assert.Equal(failed, (await test.DeadLettersAsync()).Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Middleware_wraps_calls_in_order_and_cannot_drop_a_send(bool isQueue)
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(7, 1);
        BrokerBuilder broker = Add(test).AddHandlerMiddleware<Outer>().AddProducer<string, int>();
        _ = isQueue
            ? broker.AddQueueHandler<string, int, Handler>("in", "workers")
            : broker.AddHandler<string, int, Handler>("in", "workers");
        broker.AddHandlerMiddleware<Inner>().AddSendMiddleware<Dropping>();
        using IHost host = await StartAsync();

        await Until(() => _log.Count == 5);
        Assert.Equal(["Outer workers 7", "Inner workers 7", "7", "/Inner", "/Outer"], _log);
        var producer = host.Services.GetRequiredService<IBrokerProducer<string, int>>();
        await Assert.ThrowsAsync<InvalidOperationException>(() => producer.SendAsync("in", "k", 1, Token));
    }

    [Fact]
    public async Task Named_clusters_have_their_own_producers_handlers_and_health()
    {
        await using Scenario one = await CreateAsync(), two = await CreateAsync();
        Add(one).AddProducer<string, int>().AddHandler<string, int, Handler>("in", "workers");
        _builder.Services.AddKeyedBroker("two", two.Cluster.BootstrapServers).AddProducer<string, int>()
            .AddHandlerMiddleware<Outer>().AddHandler<string, int, Handler>(["in", "missing"], "workers");
        _builder.Services.AddHealthChecks().AddBroker().AddKeyedBroker("two");
        Assert.Throws<InvalidOperationException>(() => _builder.Services.AddKeyedBroker("two", "a:1"));
        using IHost host = await StartAsync();

        await host.Services.GetRequiredService<IBrokerProducer<string, int>>().SendAsync("in", "k", 1, Token);
        await host.Services.GetRequiredKeyedService<IBrokerProducer<string, int>>("two").SendAsync("in", "k", 2, Token);

        await Until(() => _log.Count == 4);
        Assert.Equal(["/Outer", "1", "2", "Outer workers 2"], _log.Order(StringComparer.Ordinal));
        await Until(async () => (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Token))
            .Entries is var checks && checks["broker"].Status == HealthStatus.Healthy
            && checks["broker-two"].Description?.Contains("'missing'") == true);
    }

    private static HandlerOptions Failing(HandlerOptions o) => o with { MaxAttempts = 1, DeadLetterTopic = "dead" };

    private BrokerBuilder Add(Scenario test) =>
        _builder.Services.AddSingleton(_log).AddBroker(test.Cluster.BootstrapServers);

    private async Task<IHost> StartAsync()
    {
        IHost host = _builder.Build();
        await host.StartAsync(Token);
        return host;
    }

    private sealed class Handler(ConcurrentQueue<string> log) : IBatchHandler<string, int>, IRecordHandler<string, int>,
        IRecordHandler<string, string>, IQueueHandler<string, int>
    {
        public Task HandleAsync(IReadOnlyList<ConsumedRecord<string, int>> records, CancellationToken token) =>
            records.Any(each => each.Value == 13)
                ? throw new IOException()
                : LogAsync(string.Join(' ', records.Select(each => each.Value)));

        public Task HandleAsync(ConsumedRecord<string, int> record, CancellationToken token) => LogAsync(record.Value);

        public Task HandleAsync(QueueRecord<string, int> record, CancellationToken token) => LogAsync(record.Value);

        public Task HandleAsync(ConsumedRecord<string, string> record, CancellationToken token) =>
            LogAsync(record.Value);

        private Task LogAsync(object? value) => Task.Run(() => log.Enqueue($"{value}"), CancellationToken.None);
    }

    private class Outer(ConcurrentQueue<string> log) : IHandlerMiddleware
    {
        public async Task InvokeAsync(HandlerContext context, Func<Task> next, CancellationToken token)
        {
            log.Enqueue($"{GetType().Name} {context.Group} {context.Records[0].Value}");
            await next();
            log.Enqueue($"/{GetType().Name}");
        }
    }

    private sealed class Inner(ConcurrentQueue<string> log) : Outer(log);

    private sealed class Dropping : ISendMiddleware
    {
        public Task InvokeAsync<TKey, TValue>(
            ProducerRecord<TKey, TValue> record, Func<ProducerRecord<TKey, TValue>, Task> next, CancellationToken token)
            => Task.CompletedTask;
    }
}
