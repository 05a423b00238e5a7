namespace Broker.Client.Metadata;

/// <summary>
/// The cluster's time, as the last Metadata response had it plus the time that has passed here. Hosts whose clocks
/// differ can compare it. It is this host's time if the brokers report none. Thread-safe.
/// </summary>
internal sealed class ClusterTime(TimeProvider clock)
{
    private volatile Reading? _last;

    /// <summary>It is not earlier than this.</summary>
    public DateTimeOffset Earliest => _last is { } last ? last.Time + Since(last.Received).Min : clock.GetUtcNow();

    /// <summary>It is not later than this.</summary>
    public DateTimeOffset Latest => _last is { } last ? last.Time + Since(last.Sent).Max : clock.GetUtcNow();

    public Instant Now() => new(clock.GetTimestamp(), clock.GetUtcNow());

    /// <param name="unixMs">Negative if the broker has reported none.</param>
    public void Update(long unixMs, Instant sent) =>
        _last = unixMs < 0 ? null : new(DateTimeOffset.FromUnixTimeMilliseconds(unixMs), sent, Now());

    // The monotonic clock stops while the host is suspended, and the system clock can be set.
    private (TimeSpan Min, TimeSpan Max) Since(Instant then)
    {
        (TimeSpan monotonic, TimeSpan system) = (clock.GetElapsedTime(then.Timestamp), clock.GetUtcNow() - then.Time);
        return monotonic < system ? (monotonic, system) : (system, monotonic);
    }

    internal readonly record struct Instant(long Timestamp, DateTimeOffset Time);

    private sealed record Reading(DateTimeOffset Time, Instant Sent, Instant Received);
}
