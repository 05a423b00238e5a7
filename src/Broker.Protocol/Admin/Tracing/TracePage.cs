namespace Broker.Protocol.Admin.Tracing;

/// <summary>What one step of a trace has found. A page can be empty, although later ones are not.</summary>
/// <param name="Gaps">The parts of the range that could not be searched.</param>
/// <param name="Records">The records that this step has scanned.</param>
/// <param name="Bytes">Their approximate size.</param>
/// <param name="PartitionsDone">The partitions that all steps so far have finished.</param>
/// <param name="Next">Where the next step starts; null after the last one.</param>
public sealed record TracePage(
    IReadOnlyList<TracedRecord> Matches,
    IReadOnlyList<TraceGap> Gaps,
    long Records,
    long Bytes,
    int PartitionsDone,
    int Partitions,
    string? Next)
{
    /// <summary>What a search cannot see by its nature, so that searching again does not help.</summary>
    public IReadOnlyList<TraceGap> Unsearched { get; init; } = [];
}
