namespace Broker.Tiering.Uploads;

/// <summary>How long garbage stays in the bucket, for reads in flight and for the backups that refer to it.</summary>
internal sealed class GracePeriod(TimeSpan delay, TimeProvider time)
{
    /// <summary>The time of the oldest backup that is kept, in Unix milliseconds.</summary>
    public Func<long> BackupHorizon { get; set; } = static () => long.MaxValue;

    /// <summary>Call it after the garbage has been observed. The result returns whether it may be deleted.</summary>
    public Func<bool> Begin()
    {
        (long timestamp, long at) = (time.GetTimestamp(), time.GetUtcNow().ToUnixTimeMilliseconds());
        return () => time.GetElapsedTime(timestamp) >= delay && at < BackupHorizon();
    }
}
