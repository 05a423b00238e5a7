using Broker.Model;

namespace Broker.Client.Administration;

/// <summary>Looks up the offsets of partitions and elects their leaders. Thread-safe.</summary>
public interface IPartitionClient
{
    /// <summary>
    /// Returns the offset of a position in each partition. A time after the last record gives the end offset, which is
    /// the last stable offset with <see cref="Isolation.ReadCommitted"/>, and otherwise the high watermark.
    /// </summary>
    /// <exception cref="RequestException">A partition does not exist, or had no leader in time.</exception>
    Task<IReadOnlyDictionary<TopicPartition, Offset>> ListOffsetsAsync(
        IEnumerable<TopicPartition> partitions,
        StartPosition position,
        Isolation isolation = Isolation.ReadUncommitted,
        CancellationToken token = default);

    /// <summary>Which part of each partition is on its leader's disk, and which is in remote storage.</summary>
    /// <exception cref="RequestException">A partition does not exist, or had no leader in time.</exception>
    Task<IReadOnlyDictionary<TopicPartition, TieredOffsets>> ListTieredOffsetsAsync(
        IEnumerable<TopicPartition> partitions, CancellationToken token = default);

    /// <summary>
    /// Transfers leadership to each partition's preferred (first) replica. Null selects all partitions.
    /// </summary>
    /// <returns>The partitions whose leader changed.</returns>
    /// <exception cref="RequestException">An election failed. The others were still attempted.</exception>
    Task<IReadOnlyList<TopicPartition>> ElectPreferredLeadersAsync(
        IEnumerable<TopicPartition>? partitions = null, CancellationToken token = default);

    /// <summary>
    /// Brings a partition online whose checkpoint is lost on every reachable replica. Its records remain, but queue
    /// positions and the sequence numbers of idle producers may be lost permanently.
    /// </summary>
    /// <returns>False if the partition already had a leader, and nothing changed.</returns>
    /// <exception cref="RequestException">The partition does not exist, or is offline for another reason.</exception>
    Task<bool> AcceptStateLossAsync(TopicPartition partition, CancellationToken token = default);
}
