using Broker.Replication;
using Broker.Server.Timing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Timing;

public sealed class TickClockTests
{
    private static readonly TimeSpan Never = Timeout.InfiniteTimeSpan;

    private readonly CountingTime _time = new();
    private readonly List<string> _fired = [];
    private readonly TickClock _clock;
    private int _now;

    public TickClockTests() => _clock = new(_time);

    [Fact]
    public void Timers_fire_together_at_the_nearest_tick()
    {
        using ITimer first = Create("a", Ms(100), Ms(100));
        Advance(20);
        using ITimer early = Create("b", Ms(100), Never);
        Advance(10);
        using ITimer late = Create("c", Ms(100), Never);

        Advance(170);

        Assert.Equal(["a100", "b100", "c150", "a200"], _fired.OrderBy(each => each[1..]).ThenBy(each => each));
        Assert.Equal(1, _time.Timers);
    }

    [Fact]
    public void Slow_timers_fire_together_at_the_nearest_half_second()
    {
        using ITimer first = Create("a", Ms(500), Ms(500));
        Advance(200);
        using ITimer early = Create("b", Ms(1000), Ms(1000));
        Advance(100);
        using ITimer late = Create("c", Ms(1000), Never);

        Advance(1700);

        Assert.Equal(["a1000", "a1500", "a2000", "a500", "b1000", "b2000", "c1500"], _fired.Order());
    }

    [Fact]
    public async Task Only_a_timer_of_the_run_queue_context_runs_on_the_thread_of_the_tick()
    {
        TaskCompletionSource<SynchronizationContext?> blocking = new(), prompt = new();
        SynchronizationContext? outer = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        using ITimer first = CreateReporting(blocking);
        SynchronizationContext.SetSynchronizationContext(RunQueueContext.Instance);
        using ITimer second = CreateReporting(prompt);

        _time.Advance(Ms(50));
        SynchronizationContext.SetSynchronizationContext(outer);

        Assert.True(prompt.Task.IsCompleted);
        Assert.Null(await blocking.Task);

        ITimer CreateReporting(TaskCompletionSource<SynchronizationContext?> context) =>
            _clock.CreateTimer(_ => context.SetResult(SynchronizationContext.Current), null, Ms(50), Never);
    }

    [Fact]
    public void A_time_between_ticks_is_exact()
    {
        using ITimer once = Create("a", Ms(7), Never), periodic = Create("b", Ms(70), Ms(70));

        Advance(140);

        Assert.Equal(["a7", "b70", "b140"], _fired);
    }

    [Fact]
    public void A_disposed_timer_never_fires_and_the_last_one_stops_the_tick()
    {
        ITimer timer = Create("a", Ms(50), Ms(50));
        Advance(50);
        timer.Dispose();
        Assert.False(timer.Change(Ms(50), Never));
        Advance(100);

        using ITimer next = Create("b", Ms(50), Never);
        Advance(100);

        Assert.Equal(["a50", "b200"], _fired);
        Assert.Equal(2, _time.Timers);
    }

    [Fact]
    public async Task A_callback_that_blocks_delays_no_other()
    {
        TaskCompletionSource other = new();
        TaskCompletionSource released = new();
        TickClock real = new(TimeProvider.System);
        using ITimer blocking = real.CreateTimer(_ => released.Task.Wait(), null, Ms(100), Never);
        using ITimer waiting = real.CreateTimer(_ => other.SetResult(), null, Ms(100), Never);

        Exception? timeout = await Record.ExceptionAsync(
            () => other.Task.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken));

        released.SetResult();
        Assert.Null(timeout);
    }

    private static TimeSpan Ms(int count) => TimeSpan.FromMilliseconds(count);

    private ITimer Create(string name, TimeSpan dueTime, TimeSpan period) =>
        _clock.CreateTimer(_ => _fired.Add($"{name}{_now}"), null, dueTime, period);

    private void Advance(int ms)
    {
        SynchronizationContext? outer = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(new InlineContext());
        for (int end = _now + ms; _now < end; _time.Advance(Ms(1)))
            _now++;
        SynchronizationContext.SetSynchronizationContext(outer);
    }

    private sealed class InlineContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) => d(state);
    }

    private sealed class CountingTime : FakeTimeProvider
    {
        public int Timers { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Timers++;
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
