namespace Broker.Storage.Inspection;

/// <summary>What <see cref="LogVerify"/> found.</summary>
internal sealed record VerifyReport
{
    public required IReadOnlyList<ReplicaReport> Replicas { get; init; }

    public required IReadOnlyList<PartitionComparison> Partitions { get; init; }

    /// <summary>True if there are no errors or mismatches. A torn tail is not an error.</summary>
    public bool IsClean =>
        Replicas.All(replica => !replica.Problems.Any(problem => problem.IsError))
        && Partitions.All(partition => partition.Mismatches.Count == 0);
}
