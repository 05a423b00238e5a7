namespace Broker.Client;

/// <summary>
/// Serializes and sends records. Thread-safe. Records are serialized before a call returns, and each partition stores
/// them in call order, whether or not the calls are awaited. Disposal flushes, and aborts an open transaction.
/// </summary>
/// <remarks>
/// An <see cref="IAsyncSerde{T}"/> may finish after the call has returned. The order still holds, but do not change
/// the key, value or headers until the call's task completes.
/// </remarks>
public interface IBrokerProducer<TKey, TValue> : ITransactionalProducer, IAsyncDisposable, IDisposable
{
    /// <summary>
    /// Sends a record and returns its position once it is acknowledged. A cancelled send may still be written.
    /// </summary>
    /// <exception cref="RequestException">
    /// The record was rejected, or was not acknowledged within <see cref="ProducerOptions.DeliveryTimeout"/>. See
    /// <see cref="RequestException.MayHaveBeenWritten"/>.
    /// </exception>
    /// <exception cref="InvalidOperationException">
    /// The producer is transactional, and no transaction is open.
    /// </exception>
    Task<RecordPosition> SendAsync(ProducerRecord<TKey, TValue> record, CancellationToken token = default);

    /// <inheritdoc cref="SendAsync(ProducerRecord{TKey, TValue}, CancellationToken)"/>
    Task<RecordPosition> SendAsync(string topic, TKey? key, TValue? value, CancellationToken token = default);

    /// <summary>
    /// Buffers a record for sending. It waits only for buffer space, and allocates nothing per record. A later delivery
    /// failure is thrown by the next <see cref="FlushAsync"/>, transaction commit or disposal. In a hosted handler, it
    /// fails the handler's call.
    /// </summary>
    ValueTask PostAsync(ProducerRecord<TKey, TValue> record, CancellationToken token = default);

    /// <inheritdoc cref="PostAsync(ProducerRecord{TKey, TValue}, CancellationToken)"/>
    ValueTask PostAsync(string topic, TKey? key, TValue? value, CancellationToken token = default);

    /// <summary>
    /// Sends records without lingering and waits until all are acknowledged. It is not atomic: if it throws, some
    /// records may have been written. <see cref="RequestException.RecordErrors"/> lists those that were invalid.
    /// </summary>
    Task SendBatchAsync(ReadOnlySpan<ProducerRecord<TKey, TValue>> records, CancellationToken token = default);

    /// <summary>
    /// Waits for all earlier records, then throws the first unreported failure of a posted record. A failure during the
    /// wait is thrown to every waiting caller.
    /// </summary>
    Task FlushAsync(CancellationToken token = default);

    /// <summary>A view for other types, sharing this producer's buffer and transactions. Needs no disposal.</summary>
    IBrokerProducer<TOtherKey, TOtherValue> As<TOtherKey, TOtherValue>(
        ISerde<TOtherKey>? keys = null, ISerde<TOtherValue>? values = null);

    /// <summary>Like <c>DisposeAsync</c>, but blocks the calling thread.</summary>
    void IDisposable.Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
}
