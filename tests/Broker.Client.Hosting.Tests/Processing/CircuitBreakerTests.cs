using Broker.Client.Handling;
using Broker.Client.Hosting.Processing;
using Broker.Interleaving;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Client.Hosting.Tests.Processing;

public sealed class CircuitBreakerTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly IOException Down = new("down");

    private static CancellationToken Never => CancellationToken.None;

    [Fact]
    public async Task Probes_back_off_run_alone_and_survive_one_that_hangs()
    {
        FakeTimeProvider clock = new();
        CircuitBreaker breaker = new(BreakerSettings.Default, "g", clock, NullLogger.Instance);
        CallPermit slow = await breaker.EnterAsync(Id(9), Never);
        for (int i = 0; i < 5; i++)
            Assert.Equal(i == 4, breaker.Failed(await breaker.EnterAsync(Id(i), Never), Id(i), Down));
        breaker.Succeeded(slow, Id(9));

        foreach (int seconds in (int[])[1, 2, 4, 8])
            Assert.True(breaker.Failed(await ProbeAfterAsync(seconds), Id(0), Down));
        CallPermit hung = await ProbeAfterAsync(10);
        breaker.Succeeded(await ProbeAfterAsync(10), Id(0));

        Assert.True(breaker.Failed(hung, Id(0), Down));
        Assert.False(breaker.IsOpen);

        // The dependency fails again after that one success.
        Assert.False(breaker.Failed(await breaker.EnterAsync(Id(1), Never), Id(1), Down));
        Assert.True(breaker.Failed(await breaker.EnterAsync(Id(2), Never), Id(2), Down, isNearLimit: true));

        async Task<CallPermit> ProbeAfterAsync(int seconds)
        {
            clock.Advance((seconds - 0.1) * Second);
            await Assert.ThrowsAsync<TaskCanceledException>(() => breaker.EnterAsync(Id(0), new(true)).AsTask());
            clock.Advance(0.11 * Second);
            return await breaker.EnterAsync(Id(0), new(true));
        }
    }

    [Theory]
    [InlineData("ffs", false)]
    [InlineData("ffffs", false)]
    [InlineData("fffffs", true)]
    [InlineData("fffffsssssss", true)]
    [InlineData("fffffssssssss", false)]
    [InlineData("ffsffsffsffsffsffs", true)]
    [InlineData("fssfssfssfssfssfssfss", false)]
    public async Task A_success_shows_that_failed_records_are_bad_unless_most_fail(string records, bool isOutage)
    {
        FakeTimeProvider clock = new();
        CircuitBreaker breaker = new(BreakerSettings.Default, "g", clock, NullLogger.Instance);
        foreach ((int offset, char outcome) in records.Index())
        {
            // A new record waits for at most one pause, however many have failed.
            clock.Advance(Second);
            CallPermit call = await breaker.EnterAsync(null, new(true));
            if (outcome == 's')
                breaker.Succeeded(call, Id(offset));
            else
                breaker.Failed(call, Id(offset), Down, isNearLimit: offset == 1);
        }

        Assert.Equal(isOutage, breaker.Failed(await breaker.EnterAsync(Id(0), Never), Id(0), Down, isNearLimit: true));
    }

    [Theory]
    [InlineData("succeeds", false)]
    [InlineData("fails", true)]
    [InlineData("never comes", false)]
    public async Task A_last_attempt_waits_for_another_record(string other, bool opens)
    {
        FakeTimeProvider clock = new();
        CircuitBreaker breaker = new(BreakerSettings.Default, "g", clock, NullLogger.Instance);
        CallPermit earlier = await breaker.EnterAsync(null, Never);
        Assert.False(breaker.Failed(await breaker.EnterAsync(Id(0), Never), Id(0), Down, isNearLimit: true));
        Task waiting = breaker.WaitBeforeLastAttemptAsync(Id(0), 60 * Second, Never);
        clock.Advance(59 * Second);
        if (other != "fails")
            breaker.Succeeded(earlier, Id(9));
        Assert.Contains("t-0 offset 0 waits for its last attempt", breaker.Describe(), StringComparison.Ordinal);

        if (other == "succeeds")
            breaker.Succeeded(await breaker.EnterAsync(null, Never), Id(1));
        else if (other == "fails")
            breaker.Failed(await breaker.EnterAsync(null, Never), Id(1), Down);
        else
            clock.Advance(Second);

        await waiting.WaitAsync(60 * Second, Never);
        Assert.Equal(opens, breaker.IsOpen);
    }

    [Fact]
    public void A_cancelled_waiter_does_not_take_the_probe() => Interleavings.Explore(seeds: 50, scenario: async run =>
    {
        CircuitBreaker breaker =
            new(BreakerSettings.Default with { FailureThreshold = 1 }, "g", run.Time, NullLogger.Instance);
        breaker.Failed(await breaker.EnterAsync(Id(0), Never), Id(0), Down);
        using CancellationTokenSource drain = new();
        Task leaving = Task.Run(async () => breaker.Return(await breaker.EnterAsync(null, drain.Token)), Never);
        Task staying = Task.Run(async () => breaker.Succeeded(await breaker.EnterAsync(Id(0), Never), Id(0)), Never);
        _ = run.Start(() => drain.Cancel());
        run.Time.Advance(Second);
        run.WaitUntilIdle();

        Assert.True(leaving.IsCompleted && staying.IsCompletedSuccessfully);
        Assert.False(breaker.IsOpen);
    });

    [Fact]
    public void Health_reports_a_partial_outage_while_it_lasts()
    {
        FakeTimeProvider clock = new();
        RecentCalls calls = new(clock);
        for (int i = 0; i < 32; i++)
            calls.Add(Id(i), i % 2 == 0 ? Down : null);

        Assert.Equal("16 of the last 32 calls failed: down", calls.Describe());
        clock.Advance(10 * Second);
        Assert.Null(calls.Describe());
    }

    private static RecordPosition Id(int offset) => new(new("t", 0), new(offset));
}
