using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>How one log is compacted at a moment.</summary>
/// <param name="OlderThan">Only what was written before (Unix milliseconds).</param>
/// <param name="Before">Only records below: those behind may be of an open transaction.</param>
/// <param name="LeastRatio">How much of what could be compacted has to be new, from 0 to 1.</param>
/// <param name="NewPolicy">What a pass keeps, given what there is to do.</param>
public sealed record CompactionTerms(
    long OlderThan, Offset Before, double LeastRatio, Func<CompactionNeed, ICompactionPolicy> NewPolicy)
{
    /// <summary>Records written before this time (Unix milliseconds) are compacted whatever the dirty ratio.</summary>
    public long OverdueBefore { get; init; } = long.MinValue;
}
