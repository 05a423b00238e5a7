namespace Broker.Server.Timing;

/// <summary>
/// The bounds of a clock's offset from this broker's monotonic clock. Zero is the system clock at the broker's start.
/// </summary>
internal readonly record struct ClockOffset(TimeSpan Min, TimeSpan Max)
{
    public TimeSpan Width => Max - Min;

    public static ClockOffset Exactly(TimeSpan offset) => new(offset, offset);

    public TimeSpan NearestTo(TimeSpan offset) => offset < Min ? Min : offset > Max ? Max : offset;

    /// <summary>How far this clock is at least ahead of the other; negative if it is behind.</summary>
    public TimeSpan AheadOf(ClockOffset other) =>
        Min > other.Max ? Min - other.Max : Max < other.Min ? Max - other.Min : TimeSpan.Zero;
}
