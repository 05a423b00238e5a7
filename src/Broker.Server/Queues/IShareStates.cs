using Broker.Model;
using Broker.Server.Queues.DeadLetters;

namespace Broker.Server.Queues;

/// <summary>
/// Administers a share group's delivery state on the partition leaders, local or remote. Calls retry until the timeout
/// and return one result per partition, in order. The caller authorizes. Thread-safe.
/// </summary>
internal interface IShareStates
{
    Task<ShareStateResult[]> DescribeAsync(
        string group, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>Discards the state and starts at the given offsets, which are clamped to the log's range.</summary>
    Task<ShareStateResult[]> ResetAsync(
        string group,
        IReadOnlyList<(PartitionId Partition, long StartOffset)> offsets,
        TimeSpan timeout,
        CancellationToken cancellation);

    /// <summary>Starts the group at the first offset wherever it has no state. From level 11.</summary>
    Task<ShareStateResult[]> StartAsync(
        string group, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>Sets <see cref="ShareStateResult.Jobs"/> where there is state. From feature level 11.</summary>
    Task<ShareStateResult[]> DescribeJobsAsync(
        string group,
        IReadOnlyList<(PartitionId Partition, long[] Offsets)> jobs,
        TimeSpan timeout,
        CancellationToken cancellation);

    /// <summary>Finishes all records that are not locked, held or pending dead letters. From level 11.</summary>
    /// <param name="before">Ends at the first record with at least this timestamp.</param>
    Task<ShareStateResult[]> PurgeAsync(
        string group,
        IReadOnlyList<PartitionId> partitions,
        long? before,
        TimeSpan timeout,
        CancellationToken cancellation);

    /// <summary>Deletes the records of a queue that precede its first unfinished job. From level 12.</summary>
    Task<ShareStateResult[]> TrimAsync(
        string queue, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>Sets <see cref="ShareStateResult.Letters"/> for a topic NAME.dlq. From level 11.</summary>
    Task<ShareStateResult[]> LettersAsync(
        IReadOnlyList<(PartitionId Partition, LetterRequest Request)> requests,
        TimeSpan timeout,
        CancellationToken cancellation);

    /// <summary>Commits a write fence for the queue deletion that has this metadata index.</summary>
    Task<ShareStateResult[]> FenceAsync(
        long deletion, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>Discards the state, if there is any.</summary>
    Task<ShareStateResult[]> DeleteAsync(
        string group, IReadOnlyList<PartitionId> partitions, TimeSpan timeout, CancellationToken cancellation);
}
