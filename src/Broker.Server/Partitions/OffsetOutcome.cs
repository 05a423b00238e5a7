using Broker.Model;

namespace Broker.Server.Partitions;

/// <summary>The result of a ListOffsets lookup.</summary>
/// <param name="Timestamp">The timestamp of the record that was found, or -1.</param>
/// <param name="Offset">-1 if there is none.</param>
internal readonly record struct OffsetOutcome(PartitionFault Fault, long Timestamp, Offset Offset, Term Epoch)
{
    /// <summary>Names the object that caused a remote fault.</summary>
    internal string? Message { get; init; }
}
