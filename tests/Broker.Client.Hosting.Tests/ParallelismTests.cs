using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

[Trait("Tier", "Default")]
public sealed class ParallelismTests
{
    private readonly TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory]
    [InlineData(RecordOrdering.Key, 5)]
    [InlineData(RecordOrdering.Partition, 1)]
    [InlineData(RecordOrdering.None, 8)]
    public async Task Records_run_in_parallel_as_far_as_the_ordering_allows(RecordOrdering ordering, int expected)
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 2000, keys: 5);
        int running = 0;
        await test.StartAsync(new() { Ordering = ordering, MaxConcurrency = 8 }, async (_, _) =>
        {
            Assert.InRange(Interlocked.Increment(ref running), 1, expected);
            await _gate.Task;
            await Task.Yield();
            Interlocked.Decrement(ref running);
        });
        await Until(() => running == expected);
        _gate.SetResult();
        await test.UntilCommitted(2000);

        Assert.Equal(Enumerable.Range(0, 2000), test.Handled.Order());
        Assert.Equal(1 + 2000, test.DisposedHandlers.Distinct().Count());
        if (ordering != RecordOrdering.None)
            Assert.All(test.Handled.GroupBy(value => value % expected), lane => Assert.Equal(lane.Order(), lane));
    }

    [Theory]
    [InlineData(100, 1_000_000)]
    [InlineData(1_000_000, 1000)]
    public async Task A_slow_record_holds_back_commits_and_reads_of_its_partition_only(int records, int bytes)
    {
        await using Scenario test = await CreateAsync(partitions: 2);
        await test.SendAsync(0, 1000, partition: 0);
        await test.SendAsync(1000, 1000, partition: 1);
        IHost host = await test.StartAsync(
            new() { MaxBufferedRecords = records, MaxBufferedBytes = bytes },
            (record, _) => record.Value == 0 ? _gate.Task : Task.CompletedTask);
        await Until(() => test.Handled.Count == 1049);
        await test.UntilCommitted(1000);

        IConsumerControl consumer = host.Services.GetRequiredService<HandlerStatus>().Consumer!;
        Assert.Equal(50, (await consumer.PositionAsync(new("in", 0), Token)).Value);
        _gate.SetResult();
        await test.UntilCommitted(2000);
        Assert.Equal(Enumerable.Range(0, 2000), test.Handled.Order());
    }

    [Fact]
    public async Task Shutdown_finishes_the_records_before_the_last_started_one()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 21, keys: 2);
        IHost host = await test.StartAsync(new(), (record, _) => record.Value == 1 ? _gate.Task : Task.CompletedTask);
        await Until(() => test.Handled.Count == 11);
        Task stopping = host.StopAsync(Token);
        await UntilHealth(host, "not a member");
        _gate.SetResult();
        await stopping;

        Assert.Equal(21, await test.CommittedAsync());
        Assert.Equal(Enumerable.Range(0, 21), test.Handled.Order());
        Assert.Empty((await test.Client.Groups.DescribeAsync("workers", Token)).Members);
    }

    [Fact]
    public async Task Shutdown_does_not_wait_for_records_behind_the_rate_limit()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 100);
        IHost host = await test.StartAsync(new() { RateLimit = 0.001 });
        await test.UntilCommitted(1);
        await host.StopAsync(Token);

        Assert.Equal([0], test.Handled);
    }

    [Theory]
    [InlineData("throws")]
    [InlineData("returns")]
    [InlineData("hangs")]
    public async Task A_cancelled_record_is_neither_committed_nor_dead_lettered(string reaction)
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 10);
        IHost host = await test.StartAsync(
            new() { DrainTimeout = TimeSpan.Zero, MaxAttempts = 1, DeadLetterTopic = "dead" },
            (record, token) => (record.Value, reaction) switch
            {
                (4, "throws") => _gate.Task.WaitAsync(token),
                (4, "returns") => Task.WhenAny(_gate.Task.WaitAsync(token)),
                (4, _) => _gate.Task,
                _ => Task.CompletedTask,
            });
        await Until(() => test.Handled.Count == 9);
        await test.UntilCommitted(4);
        await host.StopAsync(Token);

        Assert.Equal(4, await test.CommittedAsync());
        Assert.Empty(await test.DeadLettersAsync());
    }
}
