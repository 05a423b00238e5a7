namespace Broker.Client;

/// <summary>Transactions of a producer with a <see cref="ProducerOptions.TransactionalId"/>, one at a time.</summary>
public interface ITransactionalProducer
{
    /// <summary>
    /// Fences earlier producers with the same id and aborts their open transaction, which may be blocking consumers.
    /// Optional: the first transaction does it otherwise.
    /// </summary>
    /// <exception cref="InvalidOperationException">The producer has no transactional id.</exception>
    Task InitTransactionsAsync(CancellationToken token = default);

    /// <summary>Begins a transaction, which includes everything that the producer sends until it ends.</summary>
    /// <exception cref="RequestException">The producer is fenced, or the coordinator is unavailable.</exception>
    /// <exception cref="InvalidOperationException">
    /// The producer has no transactional id, or a transaction is already open.
    /// </exception>
    Task<IBrokerTransaction> BeginTransactionAsync(CancellationToken token = default);

    /// <summary>
    /// Begins a transaction that also commits the offsets of all records that the consumer has returned. An abort
    /// rewinds the consumer. The consumer needs a group id, and <see cref="ConsumerOptions.AutoCommit"/> off.
    /// </summary>
    /// <exception cref="RequestException">The producer is fenced, or the coordinator is unavailable.</exception>
    /// <exception cref="ArgumentException">The consumer has no group id, or commits automatically.</exception>
    /// <exception cref="InvalidOperationException">
    /// The producer has no transactional id, or a transaction is already open.
    /// </exception>
    Task<IBrokerTransaction> BeginTransactionAsync(IConsumerControl consumer, CancellationToken token = default);
}
