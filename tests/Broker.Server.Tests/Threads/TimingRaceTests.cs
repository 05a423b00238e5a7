using Broker.Interleaving;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Timing;
using Xunit;

namespace Broker.Server.Tests.Threads;

[Collection(nameof(Interleavings))]
public sealed class TimingRaceTests
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(10);

    [Fact]
    public void An_overdue_deadline_added_while_the_timer_fires_expires_once() => Interleavings.Explore(OverdueAsync);

    [Fact]
    public void A_deadline_is_either_removed_or_expires() => Interleavings.Explore(RemovalAsync);

    [Fact]
    public void A_wake_is_never_lost() => Interleavings.Explore(WakeAsync);

    [Fact]
    public void Deadlines_can_be_disposed_while_they_fire() => Interleavings.Explore(async run =>
    {
        var deadlines = new Deadlines(run.Time);
        Counted due = new(), later = new();
        deadlines.Add(due, deadlines.Now);
        await run.Together(deadlines.Dispose, () => deadlines.Add(later, deadlines.After(Tick)));
        run.WaitUntilIdle();
        await Task.Delay(2 * Tick, run.Time, CancellationToken.None);
        Assert.Equal((1, 0), (due.Count, later.Count));
    });

    [Fact]
    public void A_pulse_reaches_every_waiter_before_its_timeout() => Interleavings.Explore(async run =>
    {
        var pulse = new Pulse();
        int changes = 0;
        await Task.WhenAll(run.Start(WaitAsync), run.Start(WaitAsync), run.Together(Change, Change));
        Assert.Equal(TimeSpan.Zero, run.Time.Elapsed);

        Task WaitAsync() => pulse.UntilAsync(() => changes == 2, Tick, run.Time, CancellationToken.None);

        void Change()
        {
            Interlocked.Increment(ref changes);
            pulse.Fire();
        }
    });

    [Fact]
    public void Every_caller_gets_a_ping_that_began_after_its_call() => Interleavings.Explore(run =>
    {
        int begun = 0;
        var pings = new SharedPings(async _ =>
        {
            begun++;
            await Task.Yield();
        });
        return Task.WhenAll(Enumerable.Range(0, 3).Select(_ => run.Start(async () =>
        {
            int before = begun;
            await pings.PingAsync(new BrokerId(2));
            Assert.True(begun > before);
        })));
    });

    internal static async Task OverdueAsync(Run run)
    {
        using var deadlines = new Deadlines(run.Time);
        Counted poll = new(), overdue = new();
        long start = deadlines.Now;
        deadlines.Add(poll, deadlines.After(Tick));
        await run.Together(() => run.Time.Advance(Tick), () => deadlines.Add(overdue, start));
        run.WaitUntil(() => poll.Count > 0 && overdue.Count > 0);
        run.WaitUntilIdle();
        Assert.Equal((1, 1), (poll.Count, overdue.Count));
    }

    internal static async Task RemovalAsync(Run run)
    {
        using var deadlines = new Deadlines(run.Time, queues: 2);
        Counted[] all = [new(), new(), new()];
        await Task.WhenAll(all.Select(each => run.Start(() =>
        {
            deadlines.Add(each, deadlines.After(Tick));
            run.Time.Advance(Tick);
            if (deadlines.Remove(each))
                each.Expired();
        })));
        run.WaitUntilIdle();
        Assert.All(all, each => Assert.Equal(1, each.Count));
    }

    internal static async Task WakeAsync(Run run)
    {
        var wake = new Wake();
        int items = 0;
        _ = run.Together(Add, Add);
        while (items < 2)
            await wake.WaitAsync();

        void Add()
        {
            Interlocked.Increment(ref items);
            wake.Set();
        }
    }

    private sealed class Counted : Deadline
    {
        private int _count;

        public int Count => _count;

        protected internal override void Expired() => Interlocked.Increment(ref _count);
    }
}
