namespace Broker.Storage.Inspection;

/// <summary>
/// The comparison of one partition's replicas. They may differ only in an uncommitted tail, whose terms differ from
/// some entry on. If two replicas have the same term at an index, they are byte for byte identical up to that index
/// (Log Matching, figure 3.2 of the Raft dissertation). Up to the known commit index, all terms must agree.
/// </summary>
internal sealed record PartitionComparison
{
    public required string Partition { get; init; }

    public required IReadOnlyList<string> Directories { get; init; }

    /// <summary>The first entry that at least two replicas hold.</summary>
    public required long ComparedFrom { get; init; }

    /// <summary>The last entry that at least two replicas hold.</summary>
    public required long ComparedTo { get; init; }

    /// <summary>Up to this index, all replicas that hold an entry agree on it.</summary>
    public required long AgreedTo { get; init; }

    /// <summary>The highest commit index that any replica has recorded.</summary>
    public required long Commit { get; init; }

    /// <summary>Violations of these rules. Each means lost or altered data.</summary>
    public required IReadOnlyList<string> Mismatches { get; init; }
}
