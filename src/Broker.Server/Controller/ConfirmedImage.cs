namespace Broker.Server.Controller;

/// <summary>
/// Knows whether this broker's image has every change that has outlasted the leases. It is stricter than the
/// <see cref="ImageLease"/>: heartbeats only extend a confirmation, and after a gap it takes a barrier, because a
/// metadata leader that was paused responds to heartbeats before it learns of its successor. Thread-safe.
/// </summary>
/// <param name="barrier">See <see cref="IClusterView.BarrierAsync"/>.</param>
internal sealed class ConfirmedImage(Func<TimeSpan, CancellationToken, ValueTask<bool>> barrier, TimeProvider time)
{
    /// <summary>The pause between two calls of <see cref="RenewAsync"/>.</summary>
    public static readonly TimeSpan Interval = ImageLease.Duration / 3;

    private const long Never = long.MinValue;

    private readonly Lock _gate = new();
    private long _confirmedAt = Never;

    public bool IsCurrent => Age < ImageLease.Duration;

    private TimeSpan Age =>
        Volatile.Read(ref _confirmedAt) is not Never and long at ? time.GetElapsedTime(at) : TimeSpan.MaxValue;

    /// <param name="sentAt">The timestamp from before a heartbeat that found the image current.</param>
    public void Extend(long sentAt)
    {
        if (IsCurrent)
            Confirm(sentAt);
    }

    /// <summary>Sends nothing while heartbeats succeed. One caller at a time.</summary>
    public async ValueTask RenewAsync(CancellationToken cancellation)
    {
        long began = time.GetTimestamp();
        if (Age > ImageLease.Duration / 2 && await barrier(ImageLease.Duration, cancellation))
            Confirm(began);
    }

    private void Confirm(long at)
    {
        lock (_gate)
            Volatile.Write(ref _confirmedAt, Math.Max(_confirmedAt, at));
    }
}
