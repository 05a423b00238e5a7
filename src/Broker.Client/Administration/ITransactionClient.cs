using Broker.Model;

namespace Broker.Client.Administration;

/// <summary>Inspects and aborts the transactions of other producers (KIP-664). Thread-safe.</summary>
public interface ITransactionClient
{
    /// <summary>The transactional ids of all live coordinators, sorted.</summary>
    Task<IReadOnlyList<TransactionListing>> ListAsync(CancellationToken token = default);

    /// <summary>The current or last transaction of a transactional id.</summary>
    /// <exception cref="RequestException">The id does not exist.</exception>
    Task<TransactionDescription> DescribeAsync(string id, CancellationToken token = default);

    /// <summary>Fences the producer that uses this transactional id, and aborts its open transaction.</summary>
    Task FenceAsync(string id, CancellationToken token = default);

    /// <summary>The idempotent and transactional producers that a partition's leader knows.</summary>
    /// <exception cref="RequestException">The partition does not exist, or had no leader in time.</exception>
    Task<IReadOnlyList<ProducerDescription>> DescribeProducersAsync(
        TopicPartition partition, CancellationToken token = default);

    /// <summary>
    /// The producers with a hanging transaction in these partitions: it is open there, but no coordinator will end it.
    /// A transaction also seems to hang if the caller may not describe its id.
    /// </summary>
    /// <param name="partitions">The partitions to search.</param>
    /// <param name="minIdle">
    /// Ignores producers that wrote more recently. No live transaction outlasts <c>transaction.max.timeout.ms</c>.
    /// </param>
    /// <param name="token">Cancels the search.</param>
    /// <exception cref="RequestException">
    /// A partition does not exist, it or a transaction coordinator had no leader in time, or the caller may not
    /// describe the topic <c>__transaction_state</c>.
    /// </exception>
    Task<IReadOnlyList<ProducerDescription>> FindHangingAsync(
        IEnumerable<TopicPartition> partitions, TimeSpan minIdle, CancellationToken token = default);

    /// <summary>
    /// Aborts a hanging transaction in one partition, bypassing its coordinator. If the coordinator still knows the
    /// transaction, use <see cref="FenceAsync"/>: it could otherwise commit in its other partitions.
    /// </summary>
    Task ForceAbortAsync(ProducerDescription producer, CancellationToken token = default);
}
