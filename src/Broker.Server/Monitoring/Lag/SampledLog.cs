using Broker.Model;

namespace Broker.Server.Monitoring.Lag;

/// <summary>One partition as the latest measurement saw it, shared by all groups that read it.</summary>
internal sealed class SampledLog
{
    /// <summary>Null if no replica has responded yet.</summary>
    public OffsetRanges.Bounds? Bounds { get; private set; }

    /// <summary>False if the bounds are those of an earlier measurement.</summary>
    public bool IsCurrent { get; set; }

    public OffsetGaps Gaps { get; set; } = OffsetGaps.None;

    public RetentionLimits Retention { get; set; } = RetentionLimits.None;

    public ArrivalTimes Arrivals { get; } = new();

    public void Update(long now, OffsetRanges.Bounds bounds)
    {
        (Bounds, IsCurrent) = (bounds, true);
        Arrivals.Add(now, bounds.End);
    }

    /// <summary>
    /// The time until retention may delete a record; null if no limit applies. The size limit is estimated from the
    /// mean size of the partition's records and the recent write rate.
    /// </summary>
    public long? RetentionLeftMs(long now, long offset, long? timestamp)
    {
        long? byAge = Retention.OlderThan >= 0 ? timestamp - Retention.OlderThan : null;
        if (Retention.MaxBytes >= 0 && Bounds is { Bytes: > 0 } bounds && Arrivals.Rate(now) is > 0 and double rate)
        {
            double capacity = (double)Retention.MaxBytes / bounds.Bytes * Gaps.Distance(bounds.Start, bounds.End);
            long bySize = (long)Math.Min((capacity - Gaps.Distance(offset, bounds.End)) / rate, long.MaxValue / 8);
            return Math.Max(0, Math.Min(bySize, byAge ?? bySize));
        }

        return byAge < 0 ? 0 : byAge;
    }
}

/// <param name="OlderThan">Older records may be deleted, in Unix milliseconds; -1 for no limit.</param>
/// <param name="MaxBytes">Of one partition; -1 for no limit.</param>
internal readonly record struct RetentionLimits(long OlderThan, long MaxBytes)
{
    public static RetentionLimits None => new(-1, -1);
}
