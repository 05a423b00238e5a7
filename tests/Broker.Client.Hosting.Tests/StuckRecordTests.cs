using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

[Trait("Tier", "Default")]
public sealed class StuckRecordTests
{
    private readonly TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory]
    [InlineData(16, 1, false)]
    [InlineData(16, int.MaxValue, false)]
    [InlineData(16, int.MaxValue, true)]
    public async Task Failing_records_stop_only_their_own_partition(int concurrency, int attempts, bool hasBreaker)
    {
        await using Scenario test = await CreateAsync(partitions: 2);
        await test.SendAsync(0, 100, partition: 0);
        bool[] failed = new bool[100];
        HandlerOptions options = new() { MaxConcurrency = concurrency, MaxAttempts = attempts, DeadLetterTopic = "" };
        await test.StartAsync(hasBreaker ? options : options with { CircuitBreaker = null }, (record, _) =>
        {
            if (record.Value >= 100 || _gate.Task.IsCompleted)
                return Task.CompletedTask;
            failed[record.Value] = true;
            throw new IOException();
        });
        await Until(() => failed.Count(each => each) >= (hasBreaker ? 5 : concurrency));
        await test.SendAsync(100, 50, partition: 1);
        await test.UntilCommitted(50);

        Assert.InRange(
            failed.Count(each => each), hasBreaker ? 5 : concurrency, hasBreaker ? 99 : (2 * concurrency) - 1);
        _gate.SetResult();
        await test.UntilCommitted(150);
        Assert.Equal(Enumerable.Range(0, 150), test.Handled.Order());
    }

    [Theory]
    [InlineData(16, 1, false)]
    [InlineData(16, 2, false)]
    [InlineData(4, 1, false)]
    [InlineData(16, 1, true)]
    public async Task Hung_calls_stop_only_their_partitions_and_fail_health(int limit, int hung, bool onRetry)
    {
        await using Scenario test = await CreateAsync(partitions: hung + 1);
        for (int partition = 0; partition < hung; partition++)
            await test.SendAsync(100 * partition, 100, partition: partition);
        (int[] attempts, int hanging) = (new int[100 * hung], 0);
        HandlerOptions options =
            new() { MaxConcurrency = limit, StuckAfter = TimeSpan.FromMilliseconds(50), CircuitBreaker = null };
        IHost host = await test.StartAsync(options, (record, _) =>
        {
            if (record.Partition.Partition == hung || _gate.Task.IsCompleted)
                return Task.CompletedTask;
            if (onRetry && attempts[record.Value]++ == 0)
                throw new IOException();
            Interlocked.Increment(ref hanging);
            return _gate.Task;
        });
        await Until(() => hanging >= limit - 1);
        await UntilHealth(host, "no progress");

        await test.SendAsync(100 * hung, 50, partition: hung);
        await test.UntilCommitted(50);
        var health = host.Services.GetRequiredService<HealthCheckService>();
        await Until(async () => (await health.CheckHealthAsync(Token)).Status == HealthStatus.Unhealthy);
        Assert.Equal(limit - 1, hanging);
        _gate.SetResult();
        await test.UntilCommitted(attempts.Length + 50);
        await UntilHealth(host, null);
    }

    [Fact]
    public async Task A_call_that_times_out_is_a_failed_attempt_however_it_treats_its_token()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 4);
        await test.StartAsync(
            new()
            {
                CallTimeout = TimeSpan.FromMilliseconds(20),
                MaxAttempts = 2,
                DeadLetterTopic = "dead",
                CircuitBreaker = null,
            },
            (record, token) => record.Value switch
            {
                0 => _gate.Task,
                1 => _gate.Task.WaitAsync(token),
                2 => Task.WhenAny(_gate.Task.WaitAsync(token)),
                _ => Task.FromResult(token.WaitHandle.WaitOne()),
            });

        await test.UntilCommitted(4);
        var letters = (await test.DeadLettersAsync()).ConvertAll(each => Queues.DeadLetter.From(each.Headers)!);
        Assert.Equal(4, letters.Count(each => each.DeliveryCount == 2 && each.Error!.Contains("CallTimeout")));
        _gate.SetResult();
    }

    [Fact]
    public async Task A_hung_handler_degrades_health_and_names_its_record()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 5);
        IHost host = await test.StartAsync(
            new() { StuckAfter = TimeSpan.FromMilliseconds(50) },
            (record, _) => record.Value == 3 ? _gate.Task : Task.CompletedTask);
        var health = host.Services.GetRequiredService<HealthCheckService>();

        await UntilHealth(host, "in-0 offset 3 has been in progress");
        await Until(async () => (await health.CheckHealthAsync(Token)).Status == HealthStatus.Degraded);
        _gate.SetResult();
        await UntilHealth(host, null);
        Assert.Contains(3, test.Handled);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_record_is_not_committed_until_its_posted_output_is_acknowledged(bool flushes)
    {
        await using Scenario test = await CreateAsync();
        await using var output = test.Client.CreateProducer<string, int>(new() { Linger = TimeSpan.FromMinutes(1) });
        await test.SendAsync(0, 8);
        IHost host = await test.StartAsync(new(), async (record, token) =>
        {
            await output.PostAsync(Output(record.Value, isValid: _gate.Task.IsCompleted), token);
            if (flushes)
                await output.FlushAsync(token);
        });

        await UntilHealth(host, "circuit breaker is open");
        Assert.Equal(0, await test.CommittedAsync());
        _gate.SetResult();
        await test.UntilCommitted(8);
        Assert.Equal(8, (await test.DeadLettersAsync()).Count);
    }

    [Fact]
    public async Task A_handler_may_catch_the_failure_of_its_own_flush()
    {
        await using Scenario test = await CreateAsync();
        await using var output = test.Client.CreateProducer<string, int>();
        await test.SendAsync(0, 1);
        await test.StartAsync(new(), async (record, token) =>
        {
            await output.PostAsync(Output(record.Value, isValid: false), token);
            await Assert.ThrowsAsync<RequestException>(() => output.FlushAsync(token));
        });

        await test.UntilCommitted(1);
        Assert.Equal([0], test.Handled);
    }

    [Fact]
    public async Task Records_that_were_deleted_before_they_were_read_degrade_health()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 2);
        IHost first = await test.StartAsync(new());
        await test.UntilCommitted(2);
        await first.StopAsync(Token);
        await test.SendAsync(2, 3);
        await test.Client.Admin.DeleteRecordsAsync(new("in", 0), new(4), Token);

        IHost host = await test.StartAsync(new());

        await UntilHealth(host, "in-0 offset 2 was not in the log");
        await test.UntilCommitted(5);
    }

    [Fact]
    public async Task Records_that_finished_after_a_slow_key_are_not_repeated_by_later_owners()
    {
        await using Scenario test = await CreateAsync();
        await test.SendAsync(0, 3000, keys: 3);
        foreach (int fastKeys in (int[])[1, 2])
        {
            IHost host = await test.StartAsync(
                new() { DrainTimeout = TimeSpan.Zero },
                (record, token) => record.Value % 3 < fastKeys ? Task.CompletedTask : _gate.Task.WaitAsync(token));
            await Until(() => test.Handled.Distinct().Count() == fastKeys * 1000);
            await host.StopAsync(Token);
        }

        await test.StartAsync(new());
        await test.UntilCommitted(3000);

        // A stop can cancel each fast key's last record between its return and its completion.
        Assert.Equal(Enumerable.Range(0, 3000), test.Handled.Distinct().Order());
        Assert.InRange(test.Handled.Count, 3000, 3003);
    }
}
