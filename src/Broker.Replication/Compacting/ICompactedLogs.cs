using Broker.Model;

namespace Broker.Replication;

/// <summary>Knows which of the logs here are compacted, and how. Called from compaction's loop.</summary>
public interface ICompactedLogs
{
    /// <summary>Null: it is not, or not now.</summary>
    CompactionTerms? TermsOf(PartitionId id);

    /// <summary>Whether every broker can read the compacted segment that removing deleted records leaves.</summary>
    bool AllowsTrimming => false;
}
