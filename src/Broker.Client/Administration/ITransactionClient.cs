using Broker.Model;

namespace Broker.Client.Administration;

/// <inheritdoc cref="TransactionClient"/>
public interface ITransactionClient
{
    /// <inheritdoc cref="TransactionClient.ListAsync"/>
    Task<IReadOnlyList<TransactionListing>> ListAsync(CancellationToken token = default);

    /// <inheritdoc cref="TransactionClient.DescribeAsync"/>
    Task<TransactionDescription> DescribeAsync(string id, CancellationToken token = default);

    /// <inheritdoc cref="TransactionClient.FenceAsync"/>
    Task FenceAsync(string id, CancellationToken token = default);

    /// <inheritdoc cref="TransactionClient.DescribeProducersAsync"/>
    Task<IReadOnlyList<ProducerDescription>> DescribeProducersAsync(
        TopicPartition partition, CancellationToken token = default);

    /// <inheritdoc cref="TransactionClient.FindHangingAsync"/>
    Task<IReadOnlyList<ProducerDescription>> FindHangingAsync(
        IEnumerable<TopicPartition> partitions, TimeSpan minIdle, CancellationToken token = default) =>
        throw new NotSupportedException($"{GetType().Name} does not implement {nameof(FindHangingAsync)}.");

    /// <inheritdoc cref="TransactionClient.ForceAbortAsync"/>
    Task ForceAbortAsync(ProducerDescription producer, CancellationToken token = default);
}
