using Broker.Model;

namespace Broker.Client.Administration;

/// <inheritdoc cref="PartitionClient"/>
public interface IPartitionClient
{
    /// <inheritdoc cref="PartitionClient.ListOffsetsAsync"/>
    Task<IReadOnlyDictionary<TopicPartition, Offset>> ListOffsetsAsync(
        IEnumerable<TopicPartition> partitions,
        StartPosition position,
        Isolation isolation = Isolation.ReadUncommitted,
        CancellationToken token = default);

    /// <inheritdoc cref="PartitionClient.ListTieredOffsetsAsync"/>
    Task<IReadOnlyDictionary<TopicPartition, TieredOffsets>> ListTieredOffsetsAsync(
        IEnumerable<TopicPartition> partitions, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(ListTieredOffsetsAsync)}.");

    /// <inheritdoc cref="PartitionClient.ElectPreferredLeadersAsync"/>
    Task<IReadOnlyList<TopicPartition>> ElectPreferredLeadersAsync(
        IEnumerable<TopicPartition>? partitions = null, CancellationToken token = default);

    /// <inheritdoc cref="PartitionClient.AcceptStateLossAsync"/>
    Task<bool> AcceptStateLossAsync(TopicPartition partition, CancellationToken token = default);
}
