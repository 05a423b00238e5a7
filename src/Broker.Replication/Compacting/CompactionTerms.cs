using Broker.Model;
using Broker.Storage;

namespace Broker.Replication;

/// <summary>The parameters for compacting one log, as of now.</summary>
/// <param name="OlderThan">Only records written before this time (Unix milliseconds) are compacted.</param>
/// <param name="Before">The last stable offset: later records may belong to an open transaction.</param>
/// <param name="LeastRatio">The minimum dirty ratio, from 0 to 1.</param>
/// <param name="NewPolicy">Creates the policy that decides which records a pass keeps, sized for the work.</param>
internal sealed record CompactionTerms(
    long OlderThan, Offset Before, double LeastRatio, Func<CompactionNeed, ICompactionPolicy> NewPolicy)
{
    /// <summary>Records written before this time (Unix milliseconds) are compacted whatever the dirty ratio.</summary>
    public long OverdueBefore { get; init; } = long.MinValue;

    /// <summary>The time by which the policy decides whether a tombstone has expired, in Unix milliseconds.</summary>
    public long Now { get; init; }
}
