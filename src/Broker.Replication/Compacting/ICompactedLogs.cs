using Broker.Model;

namespace Broker.Replication;

/// <summary>Decides which local logs are compacted, and how. Must be thread-safe.</summary>
internal interface ICompactedLogs
{
    /// <summary>Returns null if the log must not be compacted, at least for now.</summary>
    CompactionTerms? TermsOf(PartitionId id);
}
