using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Xunit;
using static Broker.Client.Hosting.Tests.Scenario;

namespace Broker.Client.Hosting.Tests;

[Trait("Tier", "Default")]
public sealed class HandlerOutageTests
{
    private static readonly TimeSpan Brief = TimeSpan.FromMilliseconds(1);
    private static readonly CircuitBreakerOptions Breaker =
        new() { BreakDuration = Brief, BreakDurationMax = Brief, MaxProbesPerRecord = int.MaxValue };

    private readonly ConcurrentDictionary<int, bool> _handled = [];
    private volatile int _firstGood = int.MaxValue;
    private int _failures;

    public static TheoryData<HandlerKind> Kinds => [.. Enum.GetValues<HandlerKind>()];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Failing_calls_degrade_health_until_one_succeeds(HandlerKind kind)
    {
        await using Scenario test = await CreateAsync();
        Workload work = await WorkAsync(test, kind, 4);
        IHost host = await work.StartAsync(new());
        await work.UntilFinished(4);

        await UntilDegraded(host, "calls failed: the database is down");
        _firstGood = 0;
        await work.SendAsync(4, 1);
        await UntilHealth(host, null);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task An_open_circuit_keeps_its_records_through_an_outage_and_a_restart(HandlerKind kind)
    {
        await using Scenario test = await CreateAsync();
        Workload work = await WorkAsync(test, kind, 20);
        HandlerOptions options = new() { CircuitBreaker = Breaker };
        IHost host = await work.StartAsync(options);
        await Until(() => _failures > 20 * options.MaxAttempts);
        await host.StopAsync(Token);
        host = await work.StartAsync(options);

        await UntilDegraded(host, "circuit breaker is open");
        _firstGood = 0;
        await work.UntilFinished(20);
        await UntilHealth(host, null);
        Assert.Equal(20, _handled.Count);
        Assert.Empty(await test.DeadLettersAsync());
    }

    [Theory]
    [InlineData(HandlerKind.Record, 8, 12, 2)]
    [InlineData(HandlerKind.Routed, 8, 12, 2)]
    [InlineData(HandlerKind.Batch, 1, 12, 2)]
    [InlineData(HandlerKind.Batch, 4, 12, 2)]
    [InlineData(HandlerKind.Record, 4, 4, 2)]
    [InlineData(HandlerKind.Queue, 4, 4, 2)]
    [InlineData(HandlerKind.Queue, 4, 12, 2)]
    public async Task Poison_records_do_not_keep_the_circuit_open(HandlerKind kind, int poison, int all, int probes)
    {
        await using Scenario test = await CreateAsync();
        Workload work = await WorkAsync(test, kind, all);
        _firstGood = poison;
        await work.StartAsync(
            new() { MaxConcurrency = 1, CircuitBreaker = Breaker with { MaxProbesPerRecord = probes } });

        await work.UntilFinished(all);
        Assert.Equal(all - poison, _handled.Count);
        Assert.Equal(poison, (await test.DeadLettersAsync()).Count);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_single_record_opens_the_circuit_before_it_is_dead_lettered(HandlerKind kind)
    {
        await using Scenario test = await CreateAsync();
        Workload work = await WorkAsync(test, kind, 1);
        await work.StartAsync(new() { CircuitBreaker = Breaker });
        await Until(() => _failures > 20);
        _firstGood = 0;

        await work.UntilFinished(1);
        Assert.Equal([0], _handled.Keys);
    }

    [Fact]
    public async Task A_queue_probes_with_new_jobs_while_it_holds_failed_ones()
    {
        await using Scenario test = await CreateAsync();
        Workload work = await WorkAsync(test, HandlerKind.Queue, 5);
        _firstGood = 4;
        await work.StartAsync(new() { MaxConcurrency = 1, CircuitBreaker = Breaker with { FailureThreshold = 1 } });

        await Until(() => !_handled.IsEmpty);
        Assert.Equal([4], _handled.Keys);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_pause_that_outlasts_a_jobs_lock_uses_no_delivery()
    {
        await using Scenario test = await CreateAsync();
        Workload work = new(test, HandlerKind.Queue, "work", HandleAsync);
        await work.CreateAsync(1, lockMs: 3000);
        Dictionary<string, string?> configs = new() { ["share.delivery.count.limit"] = "1" };
        await test.Client.Queues.ConfigureAsync("work", configs, Token);
        await work.StartAsync(new()
        {
            CircuitBreaker = new() { FailureThreshold = 1, BreakDuration = TimeSpan.FromSeconds(33) },
            Consumer = new() { MaxProcessingTime = TimeSpan.FromSeconds(2) },
        });
        await Until(() => _failures == 1);
        _firstGood = 0;

        await work.UntilFinished(1);
        Assert.Equal([0], _handled.Keys);
    }

    private static async Task UntilDegraded(IHost host, string cause)
    {
        await UntilHealth(host, cause);
        var health = host.Services.GetRequiredService<HealthCheckService>();
        await Until(async () => (await health.CheckHealthAsync(Token)).Status == HealthStatus.Degraded);
    }

    private async Task<Workload> WorkAsync(Scenario test, HandlerKind kind, int records)
    {
        Workload work = new(test, kind, "work", HandleAsync);
        await work.CreateAsync(records);
        return work;
    }

    private Task HandleAsync(int value, CancellationToken token)
    {
        if (value >= _firstGood)
            return Task.FromResult(_handled[value] = true);
        Interlocked.Increment(ref _failures);
        throw new IOException("the database is down");
    }
}
