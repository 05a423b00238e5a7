using System.Collections.Concurrent;
using Broker.Client.Queues;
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
        new() { BreakDuration = Brief, BreakDurationMax = Brief };

    /// <summary>The first record's last attempt waits for the others, however slowly they start.</summary>
    private static readonly HandlerOptions Patient =
        new() { CircuitBreaker = Breaker, RetryBackoffMax = TimeSpan.FromMinutes(2) };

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
        IHost host = await work.StartAsync(new() { CircuitBreaker = null });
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
        IHost host = await work.StartAsync(Patient);
        await Until(() => _failures > 20 * 5);
        await host.StopAsync(Token);
        host = await work.StartAsync(Patient);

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
    public async Task Two_records_outlast_any_outage(HandlerKind kind)
    {
        await using Scenario test = await CreateAsync();
        Workload work = await WorkAsync(test, kind, 2);
        await work.StartAsync(Patient with { MaxAttempts = 2 });
        await Until(() => _failures > 40);
        _firstGood = 0;

        await work.UntilFinished(2);
        Assert.Equal([0, 1], _handled.Keys.Order());
    }

    [Theory]
    [InlineData(HandlerKind.Record)]
    [InlineData(HandlerKind.Queue)]
    [InlineData(HandlerKind.ExactlyOnce)]
    public async Task An_outage_is_noticed_although_some_records_need_no_database(HandlerKind kind)
    {
        await using Scenario test = await CreateAsync();
        Workload work = new(
            test, kind, "work",
            (value, token) => value > 5 && value % 3 == 2 ? Task.CompletedTask : HandleAsync(value, token));
        await work.CreateAsync(48);
        await work.StartAsync(Patient with { MaxConcurrency = 1 });
        await Until(() => _failures > 34 * 10);
        _firstGood = 0;

        await work.UntilFinished(48);
        Assert.Equal(34, _handled.Count);
    }

    [Theory]
    [InlineData(HandlerKind.Record)]
    [InlineData(HandlerKind.Queue)]
    [InlineData(HandlerKind.ExactlyOnce)]
    public async Task One_good_record_shows_that_two_failing_ones_are_bad(HandlerKind kind)
    {
        await using Scenario test = await CreateAsync();
        Workload work = await WorkAsync(test, kind, 2);
        _firstGood = 2;
        IHost host = await work.StartAsync(Patient);
        await UntilDegraded(host, "circuit breaker is open");

        await work.SendAsync(2, 1);

        await work.UntilFinished(3);
        Assert.Equal(2, (await test.DeadLettersAsync()).Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_record_without_a_real_call_does_not_end_the_wait_for_a_last_attempt(bool isTombstone)
    {
        await using Scenario test = await CreateAsync();
        Workload work = await WorkAsync(test, HandlerKind.Routed, 1);
        await using var producer = test.Client.CreateProducer<string, int>();
        ProducerRecord<string, int> next = new("work", "0", 9) { AsTombstone = isTombstone };
        await producer.SendAsync(isTombstone ? next.WithMessageType() : next.WithMessageType("other"), Token);
        TimeSpan hour = TimeSpan.FromHours(1), stuck = TimeSpan.FromMilliseconds(500);
        IHost host = await work.StartAsync(new() { MaxAttempts = 2, RetryBackoffMax = hour, StuckAfter = stuck });

        await UntilHealth(host, "offset 0 has been in progress");

        Assert.Equal(1, _failures);
    }

    [Theory]
    [InlineData(HandlerKind.Record, false)]
    [InlineData(HandlerKind.Record, true)]
    [InlineData(HandlerKind.Batch, false)]
    [InlineData(HandlerKind.Batch, true)]
    [InlineData(HandlerKind.Queue, false)]
    [InlineData(HandlerKind.Queue, true)]
    [InlineData(HandlerKind.ExactlyOnce, false)]
    [InlineData(HandlerKind.ExactlyOnce, true)]
    public async Task A_lone_record_keeps_its_limit_and_its_last_attempt_and_delays_no_other(
        HandlerKind kind, bool wasOutage)
    {
        await using Scenario test = await CreateAsync();
        Workload work = await WorkAsync(test, kind, 1);
        TimeSpan hour = TimeSpan.FromHours(1);
        IHost host = await work.StartAsync(new()
        {
            MaxConcurrency = 1,
            MaxAttempts = 3,
            RetryBackoffMax = hour,
            ShouldRetry = _ => true,
            CircuitBreaker = new() { BreakDuration = hour },
        });
        await UntilDegraded(host, "work-0 offset 0 waits for its last attempt");
        Assert.Equal(2, _failures);

        _firstGood = wasOutage ? 0 : 1;
        await work.SendAsync(1, 1);

        await work.UntilFinished(2);
        Assert.Equal(wasOutage ? [0, 1] : [1], _handled.Keys.Order());
        Assert.Equal((wasOutage ? 2 : 3, wasOutage ? 0 : 1), (_failures, (await test.DeadLettersAsync()).Count));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Every_kind_of_handler_writes_the_same_dead_letter_which_is_counted_and_redriven(HandlerKind kind)
    {
        await using Scenario test = await CreateAsync();
        Workload work = await WorkAsync(test, kind, 1);
        await work.StartAsync(new() { MaxAttempts = 3 });
        await work.UntilFinished(1);

        var letter = Assert.Single(await test.DeadLettersAsync());
        Assert.Equal(
            ["topic", "partition", "offset", "timestamp", "group", "delivery-count", "reason", "error", "hops"],
            letter.Headers.Where(each => each.Key.StartsWith("broker-dlq-", StringComparison.Ordinal))
                .Select(each => each.Key["broker-dlq-".Length..]));
        DeadLetter origin = DeadLetter.From(letter.Headers)!;
        DeadLetter expected = new("work", new("work", 0), new(0), 3, "delivery-limit", origin.Timestamp!.Value);
        Assert.Equal(expected with { Error = "System.IO.IOException: the database is down" }, origin);
        Assert.Equal(1, (await test.Client.Queues.DescribeUsageAsync("work", Token))!.DeadLetters);

        _firstGood = 0;
        Assert.Equal(1, (await test.Client.Queues.RedriveAsync("work", token: Token)).Redriven);
        await Until(() => _handled.ContainsKey(0));
    }

    [Fact]
    public async Task A_last_delivery_that_waits_for_the_circuit_does_not_hold_up_other_jobs()
    {
        await using Scenario test = await CreateAsync();
        Workload work = await WorkAsync(test, HandlerKind.Queue, 1);
        await using (var other = test.Client.CreateQueueConsumer<string, int>(new() { GroupId = "work" }))
        {
            other.Subscribe("work");
            await (await other.ReadAsync(Token).FirstAsync(Token)).ReleaseAsync(Token);
        }

        _firstGood = 1;
        await work.StartAsync(new() { MaxAttempts = 2, CircuitBreaker = new() { FailureThreshold = 1 } });
        await Until(() => _failures > 0);
        await work.SendAsync(1, 1);

        await Until(() => _handled.ContainsKey(1));
    }

    [Theory]
    [InlineData(HandlerKind.Record)]
    [InlineData(HandlerKind.Queue)]
    public async Task An_open_transaction_in_the_input_degrades_health(HandlerKind kind)
    {
        await using Scenario test = await CreateAsync();
        if (kind == HandlerKind.Queue)
            await test.Client.Queues.CreateAsync("work", token: Token);
        else
            await test.Cluster.CreateTopicAsync("work", 1, Token);
        _firstGood = 0;
        Workload work = new(test, kind, "work", HandleAsync);
        IHost host = await work.StartAsync(new() { StuckAfter = TimeSpan.FromMilliseconds(200) });
        await using var producer = test.Client.CreateProducer<string, int>(new() { TransactionalId = "writer" });
        await using IBrokerTransaction transaction = await producer.BeginTransactionAsync(Token);
        await producer.SendAsync("work", "k", 7, Token);

        await UntilDegraded(host, "work-0 can't be read beyond offset 0, where a transaction has been open");
        await transaction.CommitAsync(Token);
        await Until(() => _handled.ContainsKey(7));
        await UntilHealth(host, null);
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
