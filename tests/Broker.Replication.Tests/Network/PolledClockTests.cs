using System.Threading.Channels;
using Broker.Storage;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Replication.Tests.Network;

public sealed class PolledClockTests
{
    private static readonly TimeSpan Never = Timeout.InfiniteTimeSpan;
    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(1);

    private readonly TimeProvider _clock = PolledClock.For(TimeProvider.System);
    private readonly Channel<string?> _threads = Channel.CreateUnbounded<string?>();

    public PolledClockTests() => Assert.SkipWhen(HostPlatform.UsesPortableIo, "Portable I/O has no I/O threads.");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_periodic_timer_of_the_run_queue_context_fires_on_an_io_thread()
    {
        using ITimer timer = Create(RunQueueContext.Instance, Record, Soon, Soon);

        // A turn that is preempted moves to the pool.
        for (int onIoThread = 0; onIoThread < 3;)
            onIoThread += (await NextAsync())?.StartsWith("io-", StringComparison.Ordinal) == true ? 1 : 0;

        Assert.IsType<PolledTimer>(timer);
    }

    [Fact]
    public async Task Any_other_timer_fires_on_the_pool()
    {
        using ITimer timer = Create(null, Record, Soon, Never);

        Assert.Equal(".NET TP Worker", await NextAsync());
    }

    [Fact]
    public async Task A_timer_fires_once_for_each_change_until_it_is_disposed()
    {
        ITimer timer = Create(RunQueueContext.Instance, Record, Never, Never);
        foreach (TimeSpan due in (TimeSpan[])[TimeSpan.Zero, Soon, TimeSpan.FromTicks(1)])
        {
            Assert.True(timer.Change(TimeSpan.FromDays(40), Never));
            Assert.True(timer.Change(due, Never));
            await NextAsync();
        }

        timer.Dispose();
        timer.Dispose();

        Assert.False(timer.Change(Soon, Never));
        Assert.False(_threads.Reader.TryRead(out _));
    }

    [Fact]
    public async Task A_callback_that_blocks_stops_no_other_timer()
    {
        var released = new TaskCompletionSource();
        using ITimer waiting = Create(RunQueueContext.Instance, Record, Never, Never);
        using ITimer blocking = Create(RunQueueContext.Instance, Block, Soon, Never);

        Exception? timeout = await Xunit.Record.ExceptionAsync(NextAsync);

        released.SetResult();
        Assert.Null(timeout);

        void Block(object? state)
        {
            waiting.Change(Soon, Never);
            released.Task.Wait(CancellationToken.None);
        }
    }

    [Fact]
    public void Another_clock_keeps_its_timers()
    {
        var fake = new FakeTimeProvider();

        Assert.Same(fake, PolledClock.For(fake));
    }

    private void Record(object? state) => _threads.Writer.TryWrite(Thread.CurrentThread.Name);

    private Task<string?> NextAsync() =>
        _threads.Reader.ReadAsync(Token).AsTask().WaitAsync(TimeSpan.FromMinutes(1), Token);

    private ITimer Create(SynchronizationContext? context, TimerCallback callback, TimeSpan dueTime, TimeSpan period)
    {
        SynchronizationContext? outer = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(context);
        ITimer timer = _clock.CreateTimer(callback, null, dueTime, period);
        SynchronizationContext.SetSynchronizationContext(outer);
        return timer;
    }
}
