using Broker.Client.Transactions;

namespace Broker.Client;

/// <summary>Exactly-once consume-transform-produce.</summary>
public static class ExactlyOnce
{
    /// <summary>
    /// Runs <paramref name="transform"/> for each record until cancelled. What it sends through the producer is
    /// committed together with the consumed offsets, after each batch or about a second. After a rebalance or an
    /// outage, the transaction is aborted and its records are read again, so effects outside the producer can repeat.
    /// </summary>
    /// <exception cref="RequestException">
    /// The producer is fenced, a record failed with a non-retriable error, or one record repeatedly takes longer than
    /// <see cref="ProducerOptions.TransactionTimeout"/>. The consumer is rewound to the last commit.
    /// </exception>
    public static Task TransformAsync<TKey, TValue>(
        this IBrokerConsumer<TKey, TValue> consumer,
        ITransactionalProducer producer,
        Func<ConsumedRecord<TKey, TValue>, CancellationToken, ValueTask> transform,
        CancellationToken token = default) =>
        new TransformLoop<TKey, TValue>(consumer, producer, transform).RunAsync(token);
}
