using Broker.Storage;

namespace Broker.Server.Timing;

/// <summary>
/// The time that a broker uses: its monotonic clock plus an offset from <see cref="ClockAgreement"/>, so a jump of the
/// system clock has no effect by itself. Without agreement the time is a range: timestamps take its end and expiry
/// takes its start, which can only delay a deletion. Timers are the system's. Thread-safe.
/// </summary>
/// <param name="skipped">See <see cref="BrokerEnvironment.SkippedTime"/>.</param>
internal sealed class ClusterClock(TimeProvider system, Func<TimeSpan>? skipped = null) : TimeProvider, ISharedTick
{
    /// <summary>Expiry advances at most this far after an update, in case the monotonic clock jumps as well.</summary>
    public static readonly TimeSpan MaxUnchecked = TimeSpan.FromSeconds(10);

    /// <summary>A system clock this close is used as it is: NTP is more exact than a round trip.</summary>
    private static readonly TimeSpan Precision = TimeSpan.FromMilliseconds(500);

    private readonly long _started = system.GetTimestamp();
    private readonly DateTimeOffset _origin = system.GetUtcNow();
    private volatile State _state = new(default, TimeSpan.Zero);

    public TimeProvider Ticks { get; init; } = new TickClock(system);

    public SkippedLockTime? Locks { get; init; }

    public TimeSpan Uptime => system.GetElapsedTime(_started);

    public DateTimeOffset SystemNow => system.GetUtcNow();

    public TimeSpan Skipped => skipped?.Invoke() ?? TimeSpan.Zero;

    /// <summary>The latest that the time can be, without <see cref="Skipped"/>. Brokers agree on this.</summary>
    public DateTimeOffset Unskipped => TimeAt(Uptime + _state.Offset.Max);

    /// <summary>The earliest that the time can be.</summary>
    public DateTimeOffset Earliest
    {
        get
        {
            State state = _state;
            (TimeSpan uptime, TimeSpan limit) = (Uptime, state.UpdatedAt + MaxUnchecked);
            return TimeAt((uptime < limit ? uptime : limit) + state.Offset.Min) + Skipped;
        }
    }

    public override long TimestampFrequency => system.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => system.LocalTimeZone;

    /// <summary>The latest that the time can be.</summary>
    public override DateTimeOffset GetUtcNow() => Unskipped + Skipped;

    public override long GetTimestamp() => system.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        system.CreateTimer(callback, state, dueTime, period);

    /// <summary>The offset of a clock that was read between the uptime <paramref name="since"/> and now.</summary>
    public ClockOffset OffsetOf(DateTimeOffset reading, TimeSpan since) =>
        new(reading - _origin - Uptime, reading - _origin - since);

    public void Update(ClockOffset offset, TimeSpan measuredAt) => _state = new State(offset, measuredAt);

    private DateTimeOffset TimeAt(TimeSpan sinceOrigin)
    {
        long ticks = Math.Clamp(_origin.UtcTicks + sinceOrigin.Ticks, 0, DateTimeOffset.MaxValue.UtcTicks);
        DateTimeOffset own = system.GetUtcNow();
        return Math.Abs(own.UtcTicks - ticks) <= Precision.Ticks ? own : new DateTimeOffset(ticks, TimeSpan.Zero);
    }

    private sealed record State(ClockOffset Offset, TimeSpan UpdatedAt);
}
