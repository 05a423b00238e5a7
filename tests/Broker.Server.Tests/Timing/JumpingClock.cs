namespace Broker.Server.Tests.Timing;

/// <summary>A system clock that can be set without affecting the monotonic clock and timers.</summary>
internal sealed class JumpingClock(TimeProvider correct) : TimeProvider
{
    private volatile int _days;

    public int DaysAhead
    {
        get => _days;
        set => _days = value;
    }

    public override long TimestampFrequency => correct.TimestampFrequency;

    public override long GetTimestamp() => correct.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => correct.GetUtcNow().AddDays(_days);
}
