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
            new() { ShouldRetry = error => error is not FormatException, CircuitBreaker = null },
            (record, token) => (record.Value, record.DeliveryCount) switch
            {
                (0, 1) or (1, _) => throw new IOException("Offline."),
                (2, _) => throw new FormatException("No price."),
                (3, _) => record.RejectAsync(token),
                _ => Task.CompletedTask,
            });

        await UntilHealth(host, null);
        await Until(async () => await ProgressAsync(test) is { Backlog: 0, PendingDeadLetters: 0 });
        var dead = (await test.DeadLettersAsync()).Select(record => DeadLetter.From(record.Headers)!);
        Assert.Equal(
            ["1 delivery-limit 5", "2 rejected 1", "3 rejected 1", "4 rejected 1"],
            dead.Select(each => $"{each.Offset} {each.Reason} {each.DeliveryCount}").Order());
        Assert.Equal(
            ["System.IO.IOException: Offline.", "System.FormatException: No price.", null],
            dead.OrderBy(each => each.Offset.Value).Take(3).Select(each => each.Error));
        await host.StopAsync(Token);
        await UntilHealth(host, "not a member");
    }

    [Fact]
    public async Task Hung_calls_fail_health_and_a_timeout_fails_their_delivery()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 1);
        TimeSpan brief = TimeSpan.FromMilliseconds(20);
        QueueHandlerOptions options =
            new() { MaxConcurrency = 1, StuckAfter = brief, StalledAfter = brief, DrainTimeout = brief };
        using IHost hung = await StartAsync(test, options, (_, token) => Task.Delay(-1, token));
        await UntilHealth(hung, "no progress");
        await hung.StopAsync(Token);

        options = options with { CallTimeout = brief, ShouldRetry = error => error is not TimeoutException };
        using IHost timed = await StartAsync(test, options, (_, token) => Task.Delay(-1, token));
        await Until(async () => (await test.DeadLettersAsync()).Count == 1);
        Assert.Equal("rejected", DeadLetter.From((await test.DeadLettersAsync())[0].Headers)!.Reason);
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
        await using var other =
            test.Client.CreateQueueConsumer<string, int>(new() { GroupId = "workers", AutoRenewFor = TimeSpan.Zero });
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

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Shutdowns_do_not_dead_letter_a_job(int limit)
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 1);
        Dictionary<string, string?> configs = new() { ["share.delivery.count.limit"] = $"{limit}" };
        await test.Client.Queues.ConfigureAsync("workers", configs, Token);
        ConcurrentQueue<int> counts = [];
        for (int round = 1; round <= 3; round++)
        {
            using IHost host = await StartAsync(test, new() { DrainTimeout = TimeSpan.Zero }, (record, token) =>
            {
                counts.Enqueue(record.DeliveryCount);
                return Task.Delay(Timeout.Infinite, token);
            });
            await Until(async () => counts.Count == round || (await test.DeadLettersAsync()).Count > 0);
            await host.StopAsync(Token);
        }

        Assert.Equal([1, limit, limit], counts);
    }

    [Fact]
    public async Task A_handler_that_releases_every_job_degrades_health()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 2);
        using IHost host = await StartAsync(test, new(), (record, token) => record.ReleaseAsync(token));

        await UntilHealth(host, "calls failed: the handler released its job");
    }

    [Fact]
    public async Task A_hung_handler_degrades_health_and_names_its_job()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 1);
        TaskCompletionSource finish = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using IHost host =
            await StartAsync(test, new() { StuckAfter = TimeSpan.FromMilliseconds(50) }, (_, _) => finish.Task);

        await UntilHealth(host, "in-0 offset 0 has been in progress");
        finish.SetResult();
        await UntilHealth(host, null);
    }

    [Theory]
    [InlineData("")]
    [InlineData("accepts")]
    [InlineData("awaits acceptance")]
    [InlineData("does not await")]
    [InlineData("posts when disposed")]
    public async Task A_job_is_released_if_its_posted_output_fails(string handler)
    {
        await using Scenario test = await CreateAsync();
        await using var output = test.Client.CreateProducer<string, int>();
        await test.SendAsync(0, 1);
        using IHost host = await StartAsync(test, new(), async (record, token) =>
        {
            Task PostAsync() =>
                output.PostAsync(Output(record.DeliveryCount, isValid: record.DeliveryCount > 1), token).AsTask();

            if (handler == "posts when disposed")
                Handler.OnDisposal[record] = PostAsync;
            else if (PostAsync() is var posting && handler != "does not await")
                await posting;
            if (handler == "accepts")
                record.Accept();
            if (handler == "accepts" && record.DeliveryCount > 1 && !record.Lock.IsAcknowledged)
                record.Reject();
            if (handler == "awaits acceptance")
                await record.AcceptAsync(token);
        });

        await Until(async () => await ProgressAsync(test) is { StartOffset.Value: 1 });
        Assert.Equal(2, Serdes.Int32.Deserialize(Assert.Single(await test.DeadLettersAsync()).Value));
    }

    [Fact]
    public async Task Default_options_lose_no_job_at_the_start_or_in_an_outage()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 50);
        ConcurrentDictionary<int, bool> failed = [];
        using IHost host = await StartHostAsync(test, new(), (record, token) => record switch
        {
            { Value: 0 } => record.RejectAsync(token),
            _ when failed.TryAdd(record.Value, true) => throw new IOException(),
            _ => Task.Run(() => test.Handled.Enqueue(record.Value), token),
        });
        await test.SendAsync(50, 50);

        await Until(async () => await ProgressAsync(test) is { StartOffset.Value: 100 });
        Assert.Equal(Enumerable.Range(1, 99), test.Handled.Distinct().Order());
        Assert.Equal(1, (await test.Client.Queues.RedriveAsync("workers", new() { DryRun = true }, Token)).Redriven);
        Assert.Contains(
            await test.Client.Queues.DescribeConfigsAsync("workers", Token),
            config => config is { Name: "share.retry.backoff.ms", Value: "1000" });
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData("latest", 3)]
    public async Task A_new_group_starts_at_the_end_only_on_request(string? reset, int first)
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 3);
        if (reset is not null)
        {
            Dictionary<string, string?> configs = new() { ["share.auto.offset.reset"] = reset };
            await test.Client.Queues.ConfigureAsync("workers", configs, Token);
        }

        using IHost host = await StartHostAsync(
            test, new(), (record, token) => Task.Run(() => test.Handled.Enqueue(record.Value), token));
        await Until(async () => await ProgressAsync(test) is { StartOffset.Value: 3 });
        await test.SendAsync(3, 1);
        await Until(async () => await ProgressAsync(test) is { StartOffset.Value: 4 });

        Assert.Equal(Enumerable.Range(first, 4 - first), test.Handled.Distinct().Order());
        Assert.Contains(
            await test.Client.Queues.DescribeConfigsAsync("workers", Token),
            config => config is { Name: "errors.deadletterqueue.topic.name", Value: "workers.dlq" });
    }

    [Fact]
    public async Task Without_a_dead_letter_topic_a_failing_job_is_kept_and_reported()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 1);
        Dictionary<string, string?> configs =
            new() { ["errors.deadletterqueue.topic.name"] = "", ["share.delivery.count.limit"] = "1" };
        await test.Client.Queues.ConfigureAsync("workers", configs, Token);
        bool isDown = true;
        using IHost host = await StartHostAsync(test, new(), (record, token) =>
            isDown ? throw new IOException() : Task.Run(() => test.Handled.Enqueue(record.Value), token));

        await UntilHealth(host, "in-0 offset 0 is retried in place");
        isDown = false;
        await UntilHealth(host, null);
        Assert.Equal([0], test.Handled);
    }

    [Fact]
    public async Task A_last_delivery_runs_while_the_process_holds_no_other_record()
    {
        await using Scenario test = await CreateAsync(partitions: 4);
        await test.SendAsync(0, 40);
        Dictionary<string, string?> configs = new() { ["share.retry.backoff.ms"] = "0" };
        await test.Client.Queues.ConfigureAsync("workers", configs, Token);
        int running = 0;
        ConcurrentBag<int> together = [];

        // The failures of an outage would not raise the delivery count.
        using IHost host = await StartHostAsync(test, new() { CircuitBreaker = null }, async (record, token) =>
        {
            int atStart = Interlocked.Increment(ref running);
            await Task.Delay(record.Value % 5, token);
            if (record.DeliveryCount == 5)
            {
                await Until(async () =>
                    (await test.Client.Queues.ListOffsetsAsync("workers", token)).Sum(each => each.InFlight) == 1);
                together.Add(Math.Max(atStart, Volatile.Read(ref running)));
            }

            Interlocked.Decrement(ref running);
            if (record.DeliveryCount < 5 && record.Value % 2 == 0)
                throw new IOException();
        });

        await Until(() => together.Count == 20);
        Assert.All(together, count => Assert.Equal(1, count));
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
            ["share.retry.backoff.ms"] = "0",
            ["errors.deadletterqueue.topic.name"] = "dead",
        };
        await test.Client.Queues.ConfigureAsync("workers", configs, Token);
        return await StartHostAsync(test, options, handle);
    }

    private static async Task<IHost> StartHostAsync(
        Scenario test, QueueHandlerOptions options, Func<QueueRecord<string, int>, CancellationToken, Task> handle)
    {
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
        : IQueueHandler<string, int>, IAsyncDisposable
    {
        private object? _job;

        public static ConcurrentDictionary<object, Func<Task>> OnDisposal { get; } = [];

        public Task HandleAsync(QueueRecord<string, int> record, CancellationToken token)
        {
            _job = record;
            return handle(record, token);
        }

        public ValueTask DisposeAsync() =>
            _job is not null && OnDisposal.TryRemove(_job, out Func<Task>? last) ? new(last()) : default;
    }
}
