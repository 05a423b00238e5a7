using System.Diagnostics;
using Broker.Interleaving;
using Xunit;

namespace Broker.Storage.Tests.Metering;

public sealed class LoopUsageTests
{
    private static readonly long Second = Stopwatch.Frequency;

    [Fact]
    public void The_busiest_loop_is_chosen_for_each_interval_and_may_have_ended()
    {
        var usage = new LoopUsage();
        using LoopMeter first = new("send", usage), second = new("send", usage), unused = new("other", usage);
        first.Add(5 * Second);
        second.Add(2 * Second);
        Assert.Equal((2, 7, 5), Sample(usage));

        first.Add(Second);
        second.Add(3 * Second);
        second.Dispose();
        second.Add(Second);

        Assert.Equal((1, 11, 8), Sample(usage));
        Assert.Equal((1, 11, 8), Sample(usage));
    }

    [Fact]
    public void A_round_counts_while_it_runs_and_not_afterwards()
    {
        var usage = new LoopUsage();
        using var meter = new LoopMeter("disk", usage);
        long began = meter.BeginRound();
        SpinWait.SpinUntil(() => Stopwatch.GetElapsedTime(began).Ticks > 10);
        Assert.NotEqual(TimeSpan.Zero, usage.Sample()[0].Busy);

        meter.EndRound(began);

        Assert.InRange(meter.Busy, 1, LoopClock.Now - began);
        Assert.Equal(usage.Sample(), usage.Sample());
    }

    [Fact]
    public void Samples_count_all_time_once_and_keep_no_ended_loop() => Check("LoopUsage.Retire", async run =>
    {
        var usage = new LoopUsage();
        var late = new LoopMeter("send", usage);

        await run.Together(Serve, Serve, () => usage.Sample(), () => late.Add(0), late.Dispose);

        (int loops, int busy, int busiest) = Sample(usage);
        Assert.Equal((0, 4), (loops, busy));
        Assert.InRange(busiest, 2, 4);

        void Serve()
        {
            using var meter = new LoopMeter("send", usage);
            meter.Add(Second);
            meter.Add(Second);
        }
    });

    [Fact]
    public void A_pause_counts_its_largest_charge() => Check("PauseMeter.Charge", async run =>
    {
        using var meter = new LoopMeter("gc", new LoopUsage());
        var pauses = new PauseMeter(meter);

        await run.Together(() => pauses.Charge(1, 30), () => pauses.Charge(1, 50), () => pauses.Charge(2, 7));

        Assert.Equal(57, meter.Busy);
    });

    private static (int Loops, int Busy, int Busiest) Sample(LoopUsage usage)
    {
        LoopTotals totals = Assert.Single(usage.Sample());
        return (totals.Loops, (int)Math.Round(totals.Busy.TotalSeconds), (int)Math.Round(totals.Busiest.TotalSeconds));
    }

    private static void Check(string lockingMethod, Func<Run, Task> scenario)
    {
        Interleavings.Explore(scenario);
        Assert.Throws<InterleavingException>(
            () => Interleavings.Explore(scenario, seeds: 3000, new MissingLock(lockingMethod)));
    }
}
