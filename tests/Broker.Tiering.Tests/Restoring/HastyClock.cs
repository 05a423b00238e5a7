namespace Broker.Tiering.Tests.Restoring;

/// <summary>Has a wrong time of day, and ends each pause as soon as <see cref="Pausing"/> has run.</summary>
internal sealed class HastyClock(TimeSpan skew) : TimeProvider
{
    private long _ticks;

    public Func<Task> Pausing { get; set; } = () => Task.CompletedTask;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + skew;

    public override long GetTimestamp() => Volatile.Read(ref _ticks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ITimer timer = base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        _ = FireAsync();
        return timer;

        async Task FireAsync()
        {
            try
            {
                await Pausing();
            }
            finally
            {
                Interlocked.Add(ref _ticks, dueTime.Ticks);
                timer.Change(TimeSpan.Zero, period);
            }
        }
    }
}
