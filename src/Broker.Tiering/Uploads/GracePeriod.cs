using Broker.Tiering.Backups;
using Broker.Tiering.Stores;

namespace Broker.Tiering.Uploads;

/// <summary>When a grace period began, in terms that another process can use.</summary>
/// <param name="Time">Unix milliseconds.</param>
/// <param name="LatestPoint">The number of the latest backup point; 0 if none was seen.</param>
internal readonly record struct GraceMark(long Time, long LatestPoint);

/// <summary>How long garbage stays in the bucket, for reads in flight and for the backups that refer to it.</summary>
internal sealed class GracePeriod(TimeSpan delay, TimeProvider time)
{
    /// <summary>Null if backups are off.</summary>
    public BackupHorizon? BackupHorizon { get; set; }

    /// <summary>Call it after the garbage has been observed. The result returns whether it may be deleted.</summary>
    public Func<bool> Begin() => Begin(delay, BackupHorizon?.Begin());

    /// <summary>Call it after the garbage has been observed.</summary>
    public async Task<GraceMark> MarkAsync(IObjectStore store, CancellationToken cancellation) => new(
        time.GetUtcNow().ToUnixTimeMilliseconds(),
        BackupHorizon is null ? 0 : await new BackupArchive(store).LatestNumberAsync(cancellation));

    /// <summary>
    /// Like <see cref="Begin()"/>, for the rest of an earlier period. Null if the mark says nothing about backups. A
    /// wrong clock affects only the delay, and a read that meets a deleted object is repeated.
    /// </summary>
    public async Task<Func<bool>?> ResumeAsync(GraceMark mark, CancellationToken cancellation)
    {
        Func<bool>? isUnneeded = null;
        if (BackupHorizon is { } horizon)
        {
            if (mark.LatestPoint == 0)
                return null;

            // As in the horizon, the point after the latest may already have been in flight.
            if (await horizon.ListAsync(cancellation) < mark.LatestPoint + 2)
                isUnneeded = horizon.Begin();
        }

        long elapsed = Math.Max(0, time.GetUtcNow().ToUnixTimeMilliseconds() - mark.Time);
        return Begin(delay - TimeSpan.FromMilliseconds(elapsed), isUnneeded);
    }

    private Func<bool> Begin(TimeSpan left, Func<bool>? isUnneeded)
    {
        long timestamp = time.GetTimestamp();

        // The backups are polled first, so that both waits overlap.
        return () => (isUnneeded?.Invoke() ?? true) && time.GetElapsedTime(timestamp) >= left;
    }
}
