using System.Collections.Concurrent;
using Broker.Client.Queues;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

[Trait("Tier", "Default")]
public sealed class QueueHandlerTests
{
    [Fact]
    public async Task Failures_are_retried_or_rejected()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 4);
        await using (var producer = test.Client.CreateProducer<string, string>())
            await producer.SendAsync("in", "k", "not a number", Token);
        using IHost host = await StartAsync(
            test,
            new() { ShouldRetry = error => error is not FormatException },
            (record, token) => (record.Value, record.DeliveryCount) switch
            {
                (0, 1) or (1, _) => throw new IOException(),
                (2, _) => throw new FormatException(),
                (3, _) => record.RejectAsync(token),
                _ => Task.CompletedTask,
            });

        await UntilHealth(host, null);
        await Until(async () => await ProgressAsync(test) is { Backlog: 0, PendingDeadLetters: 0 });
        var dead = (await test.DeadLettersAsync()).Select(record => DeadLetter.From(record.Headers)!);
        Assert.Equal(
            ["1 delivery-limit 5", "2 rejected 1", "3 rejected 1", "4 rejected 1"],
            dead.Select(each => $"{each.Offset} {each.Reason} {each.DeliveryCount}").Order());
        await host.StopAsync(Token);
        await UntilHealth(host, "not a member");
    }

    [Fact]
    public async Task Running_handlers_keep_their_locks_and_finish_during_shutdown()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 4);
        TaskCompletionSource finish = new(TaskCreationOptions.RunContinuationsAsynchronously);
        ConcurrentBag<int> started = [];
        using IHost host = await StartAsync(test, new() { MaxConcurrency = 3 }, (record, token) =>
        {
            started.Add(record.Value);
            return finish.Task.WaitAsync(token);
        });
        await Until(() => started.Count == 3);
        Task stopping = host.StopAsync(Token);

        // The fourth record's lock, which is younger and not renewed, expires first.
        await using var other = test.Client.CreateQueueConsumer<string, int>(new() { GroupId = "workers" });
        other.Subscribe("in");
        Assert.Equal([3, 3], await other.ReadAsync(Token).Take(2).Select(each => each.Value).ToListAsync(Token));
        finish.SetResult();
        await stopping;

        Assert.Equal([0, 1, 2], started.Order());
        Assert.Equal(1, (await ProgressAsync(test))!.Backlog);
    }

    [Fact]
    public async Task A_handler_that_outlasts_the_drain_is_cancelled_and_its_record_stays_queued()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 1);
        Task? running = null;
        using IHost host = await StartAsync(
            test,
            new() { DrainTimeout = TimeSpan.Zero, ShouldRetry = _ => false },
            (_, token) => running = Task.Delay(Timeout.Infinite, token));
        await Until(() => running is not null);

        await host.StopAsync(Token);

        Assert.True(running!.IsCanceled);
        await Until(async () => await ProgressAsync(test) is { Backlog: 1, InFlight: 0, PendingDeadLetters: 0 });
    }

    private static async Task<QueueProgress?> ProgressAsync(Scenario test) =>
        (await test.Client.Queues.ListOffsetsAsync("workers", Token)).SingleOrDefault();

    private static async Task<IHost> StartAsync(
        Scenario test, QueueHandlerOptions options, Func<QueueRecord<string, int>, CancellationToken, Task> handle)
    {
        Dictionary<string, string?> configs = new()
        {
            ["share.auto.offset.reset"] = "earliest",
            ["share.record.lock.duration.ms"] = "2000",
            ["errors.deadletterqueue.topic.name"] = "dead",
        };
        await test.Client.Queues.ConfigureAsync("workers", configs, Token);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddScoped(_ => new Handler(handle));
        builder.Services.AddHealthChecks().AddBroker();
        builder.Services.AddBroker(test.Cluster.BootstrapServers)
            .AddQueueHandler<string, int, Handler>("in", "workers", _ => options);
        IHost host = builder.Build();
        await host.StartAsync(Token);
        return host;
    }

    private sealed class Handler(Func<QueueRecord<string, int>, CancellationToken, Task> handle)
        : IQueueHandler<string, int>
    {
        public Task HandleAsync(QueueRecord<string, int> record, CancellationToken token) => handle(record, token);
    }
}
