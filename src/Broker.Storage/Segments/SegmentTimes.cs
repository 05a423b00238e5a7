namespace Broker.Storage;

/// <summary>
/// What is known about a segment's age besides the max timestamps in its frames, which come from producers and may be
/// unset or in the future. Kept in memory only. The disk loop updates it before it publishes the entries.
/// </summary>
internal sealed class SegmentTimes
{
    /// <summary>No entry was appended after this time on the broker's clock, in Unix milliseconds.</summary>
    public long LastAppend { get; set; }

    /// <summary>The segment has entries from before the log was opened, so it may have unset timestamps.</summary>
    public bool IsRecovered { get; set; }

    /// <summary>At least one batch is known to have no usable max timestamp in its frame.</summary>
    public bool HasUnset { get; set; }

    /// <summary>The recovered entries were sampled for unset timestamps.</summary>
    public bool IsSampled { get; set; }

    public TimestampScan? Scan { get; set; }

    public void Appended(in LogEntry entry, long now)
    {
        if (entry.Kind is not EntryKind.Data)
            return;
        LastAppend = Math.Max(LastAppend, now);
        if (entry.MaxTimestamp <= 0 && entry.HasRecords)
            HasUnset = true;
    }

    /// <summary>Accounts for a segment that is compacted into this one.</summary>
    public void Merge(SegmentTimes source)
    {
        LastAppend = Math.Max(LastAppend, source.LastAppend);
        IsRecovered |= source.IsRecovered;
        HasUnset |= source.HasUnset;
    }
}
