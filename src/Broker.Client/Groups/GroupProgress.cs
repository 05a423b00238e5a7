using Broker.Model;

namespace Broker.Client.Groups;

/// <summary>A group's committed offset and lag in one partition.</summary>
/// <param name="Committed">The offset of the next record to consume, or null if none is committed.</param>
/// <param name="LogEnd">
/// The offset after the last readable record, or null if the partition has no leader or no longer exists.
/// </param>
/// <param name="Owner">The id of the member that is assigned the partition, or null.</param>
public sealed record GroupProgress(TopicPartition Partition, Offset? Committed, Offset? LogEnd, string? Owner)
{
    /// <summary>The log start offset, if records that the group had not consumed were deleted; else null.</summary>
    public Offset? ExpiredUpTo { get; init; }

    internal OffsetGaps Gaps { get; init; } = OffsetGaps.None;

    /// <summary>
    /// How many offsets are left to consume, not counting deleted records or the offsets that a recovery has skipped.
    /// Never negative; null if the committed offset or the log end is not known.
    /// </summary>
    public long? Lag => Committed is { } committed && LogEnd is { } end
        ? Gaps.Distance((ExpiredUpTo ?? committed).Value, end.Value)
        : null;
}
