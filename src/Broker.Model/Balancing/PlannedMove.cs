namespace Broker.Model.Balancing;

/// <summary>A change of one partition's replica list.</summary>
/// <param name="Bytes">The bytes to copy; 0 if only the order changes.</param>
/// <param name="Explanation">The measurement that led to the move, as a sentence.</param>
internal sealed record PlannedMove(
    TopicPartition Partition,
    IReadOnlyList<BrokerId> From,
    IReadOnlyList<BrokerId> To,
    long Bytes,
    MoveReason Reason,
    string Explanation)
{
    public IEnumerable<BrokerId> Adding => To.Except(From);

    public bool IsUrgent => Reason is MoveReason.Drain or MoveReason.Disk;
}
