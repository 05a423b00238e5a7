using Broker.Model;

namespace Broker.Client.Groups;

/// <summary>A planned change of a group's offset in one partition.</summary>
/// <param name="From">The committed offset when the reset was planned, or null if there was none.</param>
/// <param name="To">The offset to commit.</param>
public sealed record OffsetReset(TopicPartition Partition, Offset? From, Offset To)
{
    /// <summary>Within what the partition holds, so that no consumer has to guess where to begin.</summary>
    internal static Offset Target(StartPosition to, Offset start, Offset end) =>
        to.Offset is { } offset ? Offset.Min(Offset.Max(offset, start), end)
        : to == StartPosition.Earliest ? start
        : end;
}
