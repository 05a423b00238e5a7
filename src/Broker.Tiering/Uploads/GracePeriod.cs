using Broker.Tiering.Backups;

namespace Broker.Tiering.Uploads;

/// <summary>How long garbage stays in the bucket, for reads in flight and for the backups that refer to it.</summary>
internal sealed class GracePeriod(TimeSpan delay, TimeProvider time)
{
    /// <summary>Null if backups are off.</summary>
    public BackupHorizon? BackupHorizon { get; set; }

    /// <summary>Call it after the garbage has been observed. The result returns whether it may be deleted.</summary>
    public Func<bool> Begin()
    {
        long timestamp = time.GetTimestamp();
        Func<bool>? isUnneeded = BackupHorizon?.Begin();

        // The backups are polled first, so that both waits overlap.
        return () => (isUnneeded?.Invoke() ?? true) && time.GetElapsedTime(timestamp) >= delay;
    }
}
