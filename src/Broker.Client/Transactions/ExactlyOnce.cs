using System.Diagnostics;
using Broker.Client.Consuming;
using Broker.Client.Transactions;
using Broker.Protocol;

namespace Broker.Client;

/// <summary>Exactly-once consume-transform-produce.</summary>
public static class ExactlyOnce
{
    /// <summary>
    /// Runs <paramref name="transform"/> for each record until cancelled. What it sends through the producer is
    /// committed together with the consumed offsets, one transaction per batch. After a rebalance or an outage, the
    /// batch is aborted and read again, so effects outside the producer can repeat.
    /// </summary>
    /// <exception cref="RequestException">The producer is fenced, or a record was rejected for good.</exception>
    public static async Task TransformAsync<TKey, TValue>(
        this IBrokerConsumer<TKey, TValue> consumer,
        ITransactionalProducer producer,
        Func<ConsumedRecord<TKey, TValue>, CancellationToken, ValueTask> transform,
        CancellationToken token = default)
    {
        string? group = consumer is ConsumerControl ? TransactionSession.OffsetsOf(consumer).GroupId : null;
        await producer.InitTransactionsAsync(token).ConfigureAwait(false);
        await foreach (ConsumedBatch<TKey, TValue> batch in consumer.ReadBatchesAsync(token).ConfigureAwait(false))
        {
            IBrokerTransaction? transaction = null;
            try
            {
                transaction = await producer.BeginTransactionAsync(consumer, token).ConfigureAwait(false);
                foreach (ConsumedRecord<TKey, TValue> record in batch)
                {
                    token.ThrowIfCancellationRequested();
                    using Activity? span = ClientTelemetry.StartProcess(record, group);
                    await transform(record, token).ConfigureAwait(false);
                }

                await transaction.CommitAsync(token).ConfigureAwait(false);
            }
            catch (RequestException e)
                when (e.Code == ErrorCode.RequestTimedOut || (transaction is not null && IsAbortable(e.Code)))
            {
                // The consumer is rewound. A producer that is really fenced fails to begin the next transaction.
            }
            finally
            {
                if (transaction is not null)
                    await transaction.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private static bool IsAbortable(ErrorCode code) => code is
        ErrorCode.IllegalGeneration or ErrorCode.UnknownMemberId or ErrorCode.RebalanceInProgress
        or ErrorCode.StaleMemberEpoch or ErrorCode.FencedMemberEpoch or ErrorCode.TransactionAbortable
        or ErrorCode.InvalidProducerEpoch or ErrorCode.ProducerFenced or ErrorCode.InvalidTxnState
        or ErrorCode.InvalidProducerIdMapping or ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId;
}
