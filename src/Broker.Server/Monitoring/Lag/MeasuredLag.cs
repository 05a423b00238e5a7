using Broker.Protocol.Admin.Lag;

namespace Broker.Server.Monitoring.Lag;

/// <summary>One group's lag in one topic. For a share group, it covers the partitions that this broker leads.</summary>
/// <param name="Lag">With the last known end of a partition whose leader did not respond.</param>
internal sealed record MeasuredLag(string Group, string Topic, bool IsShare, long Lag, LagStatus Status)
{
    /// <summary>False if a partition's leader did not respond.</summary>
    public bool IsComplete { get; init; } = true;

    /// <summary>The group has consumers, has had them during a stall, or has lately made progress.</summary>
    public bool IsRunning { get; init; }

    /// <summary>The longest time for which records have waited in a partition without the members' progress.</summary>
    public long StalledMs { get; init; }

    /// <summary>
    /// The group is stalled where it has an offset. Elsewhere it may have started at the end of a quiet partition, or
    /// keep its offsets outside the broker.
    /// </summary>
    public bool IsStalledAtCommit { get; init; }

    public bool WaitsForTransaction { get; init; }

    /// <summary>An unprocessed record is in the last quarter of its retention, and the group is not gaining.</summary>
    public bool IsAtRisk { get; init; }

    /// <summary>Retention, and not a request, has deleted skipped records.</summary>
    public bool HasExpired { get; init; }

    public static bool IsNearDeletion(long? ageMs, long? retentionLeftMs) =>
        ageMs > TrendWindow.KeepsUpMs && retentionLeftMs <= ageMs / 3;

    public static bool IsLosingGround(string? trend) => trend is not (null or LagStatus.CatchingUp);

    public GroupLag ToReport() =>
        new(Group, Topic, IsShare, IsComplete ? Lag : null) { Status = IsComplete ? Status : null };
}
